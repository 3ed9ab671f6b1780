package minikafka

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/minikafka/minikafka/server/cluster"
)

// recorder is a TB that remembers.
type recorder struct {
	logs     []string
	failed   string
	cleanups []func()
}

// end runs the cleanups, as the end of a test does.
func (r *recorder) end() {
	for _, f := range slices.Backward(r.cleanups) {
		f()
	}
}

func (*recorder) Helper()                        {}
func (r *recorder) Cleanup(f func())             { r.cleanups = append(r.cleanups, f) }
func (r *recorder) Logf(format string, a ...any) { r.logs = append(r.logs, fmt.Sprintf(format, a...)) }

func (r *recorder) Fatalf(format string, a ...any) {
	r.failed = fmt.Sprintf(format, a...)
	runtime.Goexit()
}

// onGoroutine runs f where it may call runtime.Goexit.
func onGoroutine(f func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	<-done
}

func TestFailuresFailTheTest(t *testing.T) {
	t.Parallel()
	r := &recorder{}
	continued := false
	onGoroutine(func() {
		c := Start(r)
		c.Broker(7)
		continued = true
	})
	r.end()
	if want := cluster.ErrUnknownNode.Error() + ": broker 7"; !strings.HasPrefix(r.failed, want) || continued {
		t.Errorf("failed with %q, continued: %v; want %q", r.failed, continued, want)
	}
}

// Goroutines that a test leaves behind neither fail it nor write to its log.
func TestGoroutinesOutliveTheirTest(t *testing.T) {
	t.Parallel()
	r := &recorder{}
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
	r.end()
	left.Wait()
	logs := len(r.logs)
	for _, verb := range []func(){
		c.Broker(0).Crash, c.Broker(1).Restart, c.Controllers()[0].Restart, c.WaitHealthy, func() { c.Broker(7) },
		func() { c.Chaos(1, cluster.ChaosOptions{For: time.Second}) },
	} {
		onGoroutine(verb)
	}
	if r.failed != "" || len(r.logs) != logs {
		t.Errorf("after its end the test failed with %q, and logged %q", r.failed, r.logs[logs:])
	}
}

// strict is a TB whose failures are panics, so that the test itself can meet them.
type strict struct{ recorder }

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
	r.end()
	says(t, "broker 7", false) // as in a cleanup
	t.Run("another test", func(t *testing.T) { says(t, "broker 7", true) })
}

// printer is a TB with an Output, as *testing.T is.
type printer struct {
	recorder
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
	if strings.Count(got, "\n") != 1 || !strings.Contains(got, "level=WARN msg=loud broker=1") || len(p.logs) > 0 {
		t.Errorf("logged %q, and without Output %q", got, p.logs)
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
		r := &recorder{}
		Start(r, opts...)
		r.end()
		n := 0
		for _, l := range r.logs {
			if strings.HasPrefix(l, "minikafka: time=") && strings.Contains(l, want) {
				n++
			}
		}
		if n != 1 {
			t.Errorf("%d lines say %q: %q", n, want, r.logs)
		}
	}
}

// artist is a recorder that keeps artifacts, and has failed before its end if it should.
type artist struct {
	recorder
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
			onGoroutine(func() {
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
			onGoroutine(a.end)
			if got := strings.Contains(a.failed, "RequireNoLoss"); got != tc.fails || !tc.fails && a.failed != "" {
				t.Errorf("the test failed with %q", a.failed)
			}
			_, err := os.Stat(filepath.Join(a.dir, "audit.html"))
			if log := a.failed + strings.Join(a.logs, "\n"); strings.Contains(log, "a book") != tc.report || (err == nil) != tc.report {
				t.Errorf("page: %v; log:\n%s", err, log)
			}
		})
	}
}
