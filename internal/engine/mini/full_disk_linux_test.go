package mini_test

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// A limit on the size of files stands in for a full disk. It applies to the whole process, so the test that fills
// the disk runs in another one. That test must fail, even though it has no RequireNoLoss.
func TestFullTemporaryDisk(t *testing.T) {
	t.Parallel()
	const variable = "MINIKAFKA_TEST_FULL_DISK"
	if how := os.Getenv(variable); how != "" {
		fillDisk(t, how)
		return
	}
	for _, how := range []string{"unnamed", "named", "replicated", "crash"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestFullTemporaryDisk$")
			child.Env = append(os.Environ(), variable+"="+how, "TMPDIR="+dir)
			if inMemory(dir) {
				dir = "/" // The cluster chooses another directory.
			}
			raw, err := child.CombinedOutput()
			out := strings.Join(strings.Fields(string(raw)), " ")
			namesDirectory := strings.Contains(out, "the disk under the temporary files has failed") && strings.Contains(out, "its file in "+dir)
			blamesOthers := strings.Contains(out, "force elections") || strings.Contains(out, "please report")
			if err == nil || !namesDirectory || blamesOthers || !strings.Contains(out, "the audit is right") {
				t.Errorf("the test has ended with %v, and printed:\n%s", err, raw)
			}
		})
	}
}

// fillDisk writes to a full disk, and compares the audit with what is left after a restart.
func fillDisk(t *testing.T, how string) {
	brokers := 1
	if how == "replicated" {
		brokers = 3
	}
	// A checkpoint would meet the full disk at any time, perhaps before there is a record to lose.
	noCheckpoints := minikafka.Config("replica.high.watermark.checkpoint.interval.ms", "3600000")
	c := minikafka.Start(t, minikafka.Brokers(brokers), minikafka.Topic("orders", 1), noCheckpoints,
		func(o *cluster.Options) { o.OnDisk = how == "named" })
	var unlimited unix.Rlimit
	must := audited{c, t}.must
	must(nil, unix.Getrlimit(unix.RLIMIT_FSIZE, &unlimited))
	for range 4 { // The limit is below the size of the brokers' files, but leaves room for the controller's.
		c.Produce("orders", 0, minikafka.Record{Value: make([]byte, halfMiB)})
	}
	record := minikafka.Record{Value: make([]byte, 20_000)}
	must(nil, unix.Setrlimit(unix.RLIMIT_FSIZE, &unix.Rlimit{Cur: 2 * halfMiB, Max: unlimited.Max}))
	acknowledged := int64(4)
	for range 10 { // They fit into the brokers' buffers.
		if _, err := c.Unchecked().Produce("orders", 0, record); err != nil {
			break
		}
		acknowledged++
	}
	if how == "crash" {
		c.Broker(0).Crash()
	}
	before := c.Audit()
	must(nil, unix.Setrlimit(unix.RLIMIT_FSIZE, &unlimited))
	for _, b := range c.Brokers() {
		b.Restart()
	}
	c.WaitHealthy()
	gone := acknowledged - int64(len(c.Records("orders")))
	after := c.Audit()
	// The write that meets the full disk may get no response, and is then abandoned.
	found := after.Count(audit.Kinds()...) - after.Count(audit.Abandoned)
	if gone == 0 || before.Count(audit.Lost) != gone || found != gone {
		t.Fatalf("%d records are gone, and the audits say:\n%v\n%v", gone, before, after)
	}
	t.Log("the audit is right") // The log is printed, because the full disk fails this test.
}

// A controller works from its buffer until it ends. If it cannot write that, it must not return with older metadata.
func TestControllerOnAFullTemporaryDisk(t *testing.T) {
	t.Parallel()
	const variable = "MINIKAFKA_TEST_FULL_DISK"
	if os.Getenv(variable) == "" {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestControllerOnAFullTemporaryDisk$")
		child.Env = append(os.Environ(), variable+"=controller")
		if out, err := child.CombinedOutput(); err != nil {
			t.Errorf("the test has ended with %v, and printed:\n%s", err, out)
		}
		return
	}
	t.Run("it keeps what it has accepted", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c, err := minikafka.New()
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close() // It reports the broker, which has the same disk.
			makeRoom := refuseWrites(t)
			created := 0
			for created < 100 && c.CreateTopic(cluster.Topic{Name: fmt.Sprint("topic-", created), Partitions: 1}) == nil {
				created++
			}
			if created == 0 || created == 100 {
				t.Fatalf("%d topics were created, want as many as fit into the buffer", created)
			}
			makeRoom()
			controller := c.Controllers()[0]
			if err := errors.Join(controller.Crash(), controller.Restart(), c.Brokers()[0].Restart(), c.WaitHealthy()); err != nil {
				t.Fatal(err)
			}
			for i := range created {
				if _, err := c.Produce(fmt.Sprint("topic-", i), 0, minikafka.Record{}); err != nil {
					t.Error(err)
				}
			}
		})
	})
	t.Run("it resumes by itself", func(t *testing.T) { synctest.Test(t, controllerResumes) })
	t.Run("a data directory says how to continue", func(t *testing.T) { synctest.Test(t, restartAfterAFullDataDirectory) })
	t.Run("it does not start without that", func(t *testing.T) {
		c, err := minikafka.New()
		if err != nil {
			t.Fatal(err)
		}
		makeRoom := refuseWrites(t)
		crashed := c.Controllers()[0].Crash()
		makeRoom()
		for i, err := range []error{crashed, c.Controllers()[0].Restart(), c.Close()} {
			if !errors.Is(err, datadir.ErrTemporaryDisk) {
				t.Errorf("step %d returns %v, want the error of the disk", i, err)
			}
		}
	})
}

func controllerResumes(t *testing.T) {
	var logged strings.Builder
	c, err := minikafka.New(minikafka.Topic("orders", 1), minikafka.Logger(slog.New(slog.NewTextHandler(&logged, nil))))
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Minute) // The broker writes its buffer.
	makeRoom := refuseWrites(t)
	for i := 0; i < 100 && err == nil; i++ {
		err = engine.SetTopicConfigs(t.Context(), c, "orders", map[string]string{"retention.ms": fmt.Sprint(1_000_000 + i)})
	}
	time.Sleep(2 * time.Minute)
	makeRoom()
	if err == nil {
		t.Error("no change has failed")
	}
	if err := errors.Join(c.CreateTopic(cluster.Topic{Name: "bills", Partitions: 1}), c.WaitHealthy(), c.Close()); err != nil {
		t.Error(err)
	}
	if out := logged.String(); strings.Count(out, "level=ERROR") != 1 || !strings.Contains(out, "the controller cannot write") {
		t.Errorf("want one error that names the cause:\n%s", out)
	}
}

func restartAfterAFullDataDirectory(t *testing.T) {
	var logged strings.Builder
	dir := minikafka.DataDir(t.TempDir())
	c, err := minikafka.New(dir, minikafka.Topic("orders", 1), minikafka.Logger(slog.New(slog.NewTextHandler(&logged, nil))))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Produce("orders", 0, minikafka.Record{}); err != nil {
		t.Fatal(err)
	}
	makeRoom := refuseWrites(t)
	time.Sleep(time.Minute) // Each checkpoint of the high watermark fails.
	makeRoom()
	if err := c.Close(); err != nil {
		t.Error(err)
	}
	const adviceAndCause = 2
	if out := logged.String(); strings.Count(out, "level=ERROR") != adviceAndCause || !strings.Contains(out, "restart the cluster") {
		t.Errorf("want the advice and its cause, each once:\n%s", out)
	}
	if offset := minikafka.Start(t, dir).Produce("orders", 0, minikafka.Record{}); offset != 1 {
		t.Errorf("the next record has the offset %d, want 1", offset)
	}
}

// refuseWrites makes each write of this process to a file fail.
func refuseWrites(t *testing.T) (makeRoom func()) {
	var before unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_FSIZE, &before); err != nil {
		t.Fatal(err)
	}
	limit := func(bytes uint64) {
		if err := unix.Setrlimit(unix.RLIMIT_FSIZE, &unix.Rlimit{Cur: bytes, Max: before.Max}); err != nil {
			t.Fatal(err)
		}
	}
	limit(0)
	return func() { limit(before.Cur) }
}
