//go:build unix

package starved

import (
	"bytes"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/server/cluster"
)

const childVariable = "MINIKAFKA_STARVED_CHILD"

func isChild() bool { return os.Getenv(childVariable) != "" }

// throttle runs the test again in a child process. From the child's call of [beginThrottle] on, it stops the child
// and lets it run in turns, as a container's CPU quota does.
func throttle(t *testing.T, stopped, running time.Duration) {
	begin := make(chan os.Signal, 1)
	signal.Notify(begin, syscall.SIGUSR1)
	defer signal.Stop(begin)
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout="+patience.String(), "-starve")
	child.Env = append(os.Environ(), childVariable+"=1", "GOMAXPROCS=1")
	var output bytes.Buffer
	child.Stdout, child.Stderr = &output, &output
	must(t, child.Start())
	ended := make(chan error, 1)
	go func() { ended <- child.Wait() }()
	var turn <-chan time.Time
	for {
		select {
		case <-begin:
		case <-turn:
		case err := <-ended:
			if err != nil {
				t.Fatalf("%v\n%s", err, &output)
			}
			return
		}
		_ = child.Process.Signal(syscall.SIGSTOP) // It may have ended.
		time.Sleep(stopped)
		_ = child.Process.Signal(syscall.SIGCONT)
		turn = time.After(running)
	}
}

func beginThrottle() { _ = syscall.Kill(os.Getppid(), syscall.SIGUSR1) }

// TestStoppedProcess is like a breakpoint in a debugger.
func TestStoppedProcess(t *testing.T) { testStopped(t, 0) }

// With a delay, all nodes are impaired, so their timeouts apply. They also do if other tests keep a node from running, so
// this one needs the machine for itself.
func TestStoppedProcessWithHarmlessDelay(t *testing.T) {
	needFlag(t)
	testStopped(t, time.Millisecond)
}

func testStopped(t *testing.T, delay time.Duration) {
	const stopped = 2 * time.Second
	if !isChild() {
		throttle(t, stopped, time.Second)
		return
	}
	var end time.Time
	work{
		controllers: 3, partitions: 10, delay: delay,
		ready: func() {
			end = time.Now().Add(stopped + time.Second/2)
			beginThrottle()
		},
		more: func(int) bool { return time.Now().Before(end) },
	}.run(t)
}

// A breakpoint right after a crash meets the controller while it fences that broker.
func TestStoppedWhileFencing(t *testing.T) {
	if !isChild() {
		throttle(t, 2*time.Second, patience)
		return
	}
	var log stopAtFencing
	o := cluster.NewOptions()
	o.Brokers, o.WaitTimeout = 3, patience
	o.Topics = []cluster.Topic{{Name: "orders", Partitions: 1}}
	o.Logger = slog.New(slog.NewTextHandler(&log, nil))
	c, err := mini.New(o)
	must(t, err)
	defer func() { must(t, c.Close()) }()
	delayAllLinks(t, c, 20*time.Millisecond)
	must(t, c.Brokers()[0].Crash())
	must(t, c.WaitISR("orders", 0, 1, 2))
	if fenced := log.fenced.Load(); fenced != 1 {
		t.Errorf("%d brokers were fenced, but only one has crashed", fenced)
	}
}

// stopAtFencing is a log that counts fenced brokers, and has the process stopped at the first one.
type stopAtFencing struct{ fenced atomic.Int32 }

func (s *stopAtFencing) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(`"fencing broker"`)) && s.fenced.Add(1) == 1 {
		continued := make(chan os.Signal, 1)
		signal.Notify(continued, syscall.SIGCONT)
		beginThrottle()
		<-continued
	}
	return len(line), nil
}

func TestTenthOfACore(t *testing.T) {
	needFlag(t)
	if !isChild() {
		throttle(t, 90*time.Millisecond, 10*time.Millisecond)
		return
	}
	beginThrottle()
	work{controllers: 1, partitions: 500, more: rounds(5)}.run(t)
}
