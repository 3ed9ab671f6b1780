package minikafka

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/testkit/faketest"
	"github.com/minikafka/minikafka/server/cluster"
)

func TestFailuresFailTheTest(t *testing.T) {
	t.Parallel()
	r := &faketest.T{}
	continued := false
	faketest.Run(func() {
		c := Start(r)
		c.Broker(7)
		continued = true
	})
	r.End()
	if want := cluster.ErrUnknownNode.Error() + ": broker 7"; !strings.HasPrefix(r.Failure, want) || continued {
		t.Errorf("failed with %q, continued: %v; want %q", r.Failure, continued, want)
	}
}

// Goroutines that a test leaves behind neither fail it nor write to its log.
func TestGoroutinesOutliveTheirTest(t *testing.T) {
	t.Parallel()
	r := &faketest.T{}
	c := Start(r, Brokers(2))
	c.Broker(1).Crash()
	var left sync.WaitGroup
	waits := make(chan struct{})
	wait := sync.OnceFunc(func() { close(waits) })
	left.Go(func() {
		c.Wait("the end of the test", func() bool { wait(); return false })
		t.Error("a wait returned though its condition is false")
	})
	<-waits
	r.End()
	left.Wait()
	logs := len(r.Logs)
	for _, verb := range []func(){
		c.Broker(0).Crash, c.Broker(1).Restart, c.Controllers()[0].Restart, c.WaitHealthy, func() { c.Broker(7) },
		func() { c.Chaos(1, cluster.ChaosOptions{For: time.Second}) },
	} {
		faketest.Run(verb)
	}
	if r.Failure != "" || len(r.Logs) != logs {
		t.Errorf("after its end the test failed with %q, and logged %q", r.Failure, r.Logs[logs:])
	}
}

// strict is a TB whose failures are panics, so that the test itself can meet them.
type strict struct{ faketest.T }

func (*strict) Fatalf(format string, a ...any) { panic(fmt.Sprintf(format, a...)) }

// What a test's own goroutine does is never passed over.
func TestFailuresOnTheGoroutineOfATest(t *testing.T) {
	t.Parallel()
	r := &strict{}
	c := Start(r)
	says := func(t *testing.T, want string, hint bool) {
		t.Helper()
		defer func() {
			if got := fmt.Sprint(recover()); !strings.Contains(got, want) || strings.Contains(got, "c.For(t)") != hint {
				t.Errorf("failed with %q, want %q, with advice: %v", got, want, hint)
			}
		}()
		c.Broker(7).Crash()
	}
	says(t, "broker 7", false)
	t.Run("a subtest", func(t *testing.T) { says(t, "broker 7", true) })
	r.End()
	says(t, "broker 7", false) // as in a cleanup
	t.Run("another test", func(t *testing.T) { says(t, "broker 7", true) })
}

// printer is a TB with an Output, as *testing.T is.
type printer struct {
	faketest.T
	out bytes.Buffer
}

func (p *printer) Output() io.Writer { return &p.out }

func TestTestLogEndsWithTheTest(t *testing.T) {
	t.Parallel()
	p := &printer{}
	w := &guarded{TB: p}
	logger := testLogger(w, slog.LevelWarn).With("broker", 1)
	logger.Info("quiet")
	logger.Warn("loud")
	w.end()
	logger.Error("late")
	got := p.out.String()
	if strings.Count(got, "\n") != 1 || !strings.Contains(got, "level=WARN msg=loud broker=1") || len(p.Logs) > 0 {
		t.Errorf("logged %q, and without Output %q", got, p.Logs)
	}
}

// What a test should know is in its log at every LogLevel, once.
func TestAdvice(t *testing.T) {
	t.Parallel()
	for want, opts := range map[string][]Option{
		"min.insync.replicas=2 replicas=1": {Config("min.insync.replicas", "2"), Topic("a", 1), Topic("b", 1)},
		"min.insync.replicas=3 replicas=2": {Brokers(2), Topic("a", 1, TopicConfig("min.insync.replicas", "3"))},
		"advertised=kafka.test:9092":       {func(o *cluster.Options) { o.Advertise = []string{"kafka.test:9092"} }},
	} {
		r := &faketest.T{}
		Start(r, opts...)
		r.End()
		n := 0
		for _, l := range r.Logs {
			if strings.HasPrefix(l, "minikafka: time=") && strings.Contains(l, want) {
				n++
			}
		}
		if n != 1 {
			t.Errorf("%d lines say %q: %q", n, want, r.Logs)
		}
	}
}

// artist is a faketest.T that keeps artifacts, and has failed before its end if it should.
type artist struct {
	faketest.T
	dir    string
	before bool
}

func (a *artist) ArtifactDir() string { return a.dir }
func (a *artist) Failed() bool        { return a.before }

func TestLossAtTheEndOfATest(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		opts          []Option
		before        bool // the test has failed already
		fails, report bool
	}{
		"permitted":                  {},
		"in a test that has failed":  {before: true, report: true},
		"with RequireNoLoss":         {opts: []Option{RequireNoLoss()}, fails: true, report: true},
		"RequireNoLoss without loss": {opts: []Option{RequireNoLoss(), Brokers(1)}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := &artist{dir: t.TempDir(), before: tc.before}
			faketest.Run(func() {
				staysInSync := Config("replica.lag.time.max.ms", "600000")
				c := Start(a, append([]Option{Brokers(3), Topic("orders", 1), staysInSync}, tc.opts...)...)
				release := c.HoldReplication("orders", 0)
				leader := c.Leader("orders", 0)
				leader.Produce("orders", 0, Values("a book")...)
				leader.Crash()
				release()
				if len(c.Brokers()) == 1 {
					leader.Restart()
				}
				c.WaitLeader("orders", 0)
			})
			a.End()
			if got := strings.Contains(a.Failure, "RequireNoLoss"); got != tc.fails || !tc.fails && a.Failure != "" {
				t.Errorf("the test failed with %q", a.Failure)
			}
			_, err := os.Stat(filepath.Join(a.dir, "audit.html"))
			if log := a.Failure + strings.Join(a.Logs, "\n"); strings.Contains(log, "a book") != tc.report || (err == nil) != tc.report {
				t.Errorf("page: %v; log:\n%s", err, log)
			}
		})
	}
}
