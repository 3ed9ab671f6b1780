package datadir_test

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/cluster"
)

var (
	cuts     = flag.Int("cuts", seed.Sample(12), "how many images TestPowerCut and the tests of interrupted starts open")
	childDir = flag.String("child", "", "the directory of a test that runs as a child process")
)

// child returns a command that runs the test again, with -child.
func child(t *testing.T, dir string) *exec.Cmd {
	return exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout=5m", "-child", dir)
}

// TestPowerCut watches the system calls of a cluster that writes with SafeCommits, and builds what the
// disk may hold if the power fails: of each file what was synced, and any of the sectors written since.
func TestPowerCut(t *testing.T) {
	t.Parallel()
	if *childDir != "" {
		writeUntilKilled(t)
	}
	random, dir := seed.Rand(t), t.TempDir()
	var images []files
	watchDisk(t, dir, func(synced files) bool {
		if acks, _ := os.ReadFile(filepath.Join(dir, "acks")); len(acks) > 0 && random.IntN(5) == 0 {
			images = append(images, cutPower(random, synced, read(t, dir)).with("acks", string(acks)))
		}
		return len(images) < *cuts
	})
	for i, image := range images {
		if i%2 == 1 {
			image = image.without(controllerFile) // the second copy has all that was acknowledged, too
		}
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			c := start(t, options(image.write(t, t.TempDir())))
			must(t, c.WaitHealthy())
			got, err := c.Records("orders")
			if err != nil || len(got) < len(image["acks"]) {
				t.Fatalf("%d of %d acknowledged records, %v", len(got), len(image["acks"]), err)
			}
			for i, r := range got {
				if string(r.Value) != sampleValue(i) {
					t.Fatalf("record %d is %.20q", i, r.Value)
				}
			}
			for i := 0; i < len(image["acks"]); i += topicEvery {
				_, err := c.Records(fmt.Sprint("topic-", i))
				must(t, err)
			}
		})
	}
}

// TestMigrationInterrupted interrupts the first start on a directory of format 2.
func TestMigrationInterrupted(t *testing.T) {
	t.Parallel()
	interruptStart(t, func(dir string) { unzip(t, "testdata/format-2.zip", dir) }, func(*testing.T, string) {})
}

// TestShrinkingInterrupted interrupts the first start after a large topic was deleted.
func TestShrinkingInterrupted(t *testing.T) {
	t.Parallel()
	interruptStart(t, func(dir string) {
		_, _, filled := sample(t, 1, fillBig)
		c := start(t, options(filled.write(t, dir)))
		deleteBig(t, c)
		must(t, c.Close())
	}, checkShrunk)
}

// interruptStart starts a cluster on the sample that prepare writes. It opens what a kill or a power cut
// leaves at each sync of that start, and then calls check.
func interruptStart(t *testing.T, prepare func(dir string), check func(t *testing.T, dir string)) {
	if *childDir != "" {
		o := options(*childDir)
		o.SafeCommits, o.Configs["broker.session.timeout.ms"] = true, "60000"
		start(t, o)
		started, err := os.Create(filepath.Join(o.DataDir, "started"))
		must(t, err, started.Sync())
		return
	}
	random, dir := seed.Rand(t), t.TempDir()
	prepare(dir)
	var images []files
	seen := 0
	watchDisk(t, dir, func(synced files) bool {
		written := read(t, dir)
		for _, image := range []files{written, cutPower(random, synced, written)} {
			seen++
			if len(images) < *cuts {
				images = append(images, image)
			} else if i := random.IntN(seen); i < *cuts { // each image has the same chance
				images[i] = image
			}
		}
		_, started := written["started"]
		return !started
	})
	for i, image := range images {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			dir := image.write(t, t.TempDir())
			whole(t, start(t, options(dir)))
			check(t, dir)
		})
	}
}

// watchDisk runs the test's child on a directory. Before each sync it calls more with what is safely
// on the disk, until that returns false.
func watchDisk(t *testing.T, dir string, more func(synced files) bool) {
	synced, syncing := read(t, dir), map[int]string{}
	trace(t, child(t, dir), func(thread int, file string, returned bool) bool {
		if returned {
			synced[filepath.Base(file)] = syncing[thread]
			return true
		}
		for name, data := range synced {
			final, replaces := strings.CutSuffix(name, ".new")
			if _, err := os.Stat(filepath.Join(dir, name)); replaces && err != nil { // it was renamed
				synced[final] = data
				delete(synced, name)
			}
		}
		data, _ := os.ReadFile(file) // it may be a directory
		syncing[thread] = string(data)
		return more(synced)
	})
}

const (
	topicEvery = 8
	maxRecords = 2000 // far more than make datadir-faults needs
)

// writeUntilKilled writes records and topics, and a byte to the file acks for each acknowledgement.
func writeUntilKilled(t *testing.T) {
	o := options(*childDir)
	minikafka.SafeCommits()(&o)
	o.Topics = []cluster.Topic{{Name: "orders", Partitions: 1}}
	o.Configs["broker.session.timeout.ms"] = "60000"
	c := start(t, o)
	acks, err := os.Create(filepath.Join(o.DataDir, "acks"))
	for i := 0; err == nil; i++ {
		if i == maxRecords {
			t.Fatalf("the parent has seen too few syncs during %d acknowledged records", i)
		}
		if i%topicEvery == 0 {
			must(t, c.CreateTopic(cluster.Topic{Name: fmt.Sprint("topic-", i), Partitions: 1}))
		}
		produce(t, c, sampleValue(i))
		_, err = acks.WriteString(".")
	}
	t.Fatal(err)
}

func cutPower(random *rand.Rand, synced, written files) files {
	const sector = 512
	image, lost := files{}, []float64{0.1, 0.5, 1}[random.IntN(3)]
	for _, name := range written.names() {
		now := written[name]
		data := make([]byte, len(now))
		if random.Float64() < lost {
			data = make([]byte, len(synced[name]))
		}
		copy(data, synced[name])
		for at := 0; at < min(len(data), len(now)); at += sector { // A start may cut off the unused end of a file.
			if random.Float64() >= lost {
				copy(data[at:], now[at:min(at+sector, len(now))])
			}
		}
		image[name] = string(data)
	}
	return image
}

// syscallInfo is the front of Linux's ptrace_syscall_info.
type syscallInfo struct {
	op         uint8
	_          [23]byte
	number, fd uint64
}

// trace runs a command, and calls sync before and after each sync of a file, until sync returns
// false. Meanwhile no other system call begins.
func trace(t *testing.T, cmd *exec.Cmd, sync func(thread int, file string, returned bool) bool) {
	runtime.LockOSThread() // the tracer is a thread
	defer runtime.UnlockOSThread()
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = os.Stderr, os.Stderr, &syscall.SysProcAttr{Ptrace: true, Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Skip("cannot trace a process: ", err)
	}
	defer time.AfterFunc(5*time.Minute, func() { _ = cmd.Process.Kill() }).Stop()
	pid, more, syncing := cmd.Process.Pid, true, map[int]string{}
	for {
		var status unix.WaitStatus
		thread, err := unix.Wait4(-pid, &status, unix.WALL, nil)
		switch {
		case errors.Is(err, unix.ECHILD) && more:
			t.Fatal("the child process has ended")
		case errors.Is(err, unix.ECHILD):
			return
		case err != nil || !status.Stopped() || !more:
			continue
		}
		signal := 0
		switch status.StopSignal() {
		case unix.SIGTRAP, unix.SIGSTOP: // a new process or thread
			_ = unix.PtraceSetOptions(thread, unix.PTRACE_O_TRACECLONE|unix.PTRACE_O_TRACESYSGOOD|unix.PTRACE_O_EXITKILL)
		case unix.SIGTRAP | 0x80:
			var call syscallInfo
			_, _, errno := unix.Syscall6(unix.SYS_PTRACE, unix.PTRACE_GET_SYSCALL_INFO, uintptr(thread), unsafe.Sizeof(call), uintptr(unsafe.Pointer(&call)), 0, 0)
			if errno == unix.EIO {
				t.Skip("tracing system calls needs Linux 5.3", cmd.Process.Kill())
			}
			if file, is := syncing[thread]; is {
				delete(syncing, thread)
				more = sync(thread, file, true)
			} else if call.op == unix.PTRACE_SYSCALL_INFO_ENTRY && (call.number == unix.SYS_FSYNC || call.number == unix.SYS_FDATASYNC) {
				syncing[thread], _ = os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", pid, call.fd))
				more = sync(thread, syncing[thread], false)
			}
		default:
			signal = int(status.StopSignal())
		}
		if !more {
			_ = cmd.Process.Kill()
		}
		_ = unix.PtraceSyscall(thread, signal) // it may have ended
	}
}

// TestFullDisk starts a cluster whose files cannot grow beyond a size.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	if *childDir == "" {
		if out, err := child(t, t.TempDir()).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return
	}
	var limit unix.Rlimit
	must(t, unix.Getrlimit(unix.RLIMIT_FSIZE, &limit))
	for _, pages := range []int{0, 4, 5} {
		o := options(filepath.Join(*childDir, fmt.Sprint(pages)))
		o.Topics = []cluster.Topic{{Name: "orders", Partitions: 1}}
		must(t, unix.Setrlimit(unix.RLIMIT_FSIZE, &unix.Rlimit{Cur: uint64(pages * 4096), Max: limit.Max}))
		_, err := mini.New(o)
		must(t, unix.Setrlimit(unix.RLIMIT_FSIZE, &limit))
		if !errors.Is(err, unix.EFBIG) || errors.Is(err, cluster.ErrTimeout) {
			t.Fatalf("%d pages: %v", pages, err)
		}
		produce(t, start(t, o), "there is room again")
	}
}
