package bubble

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"time"
)

// begin returns a series that looks at its bubbles often.
func begin(budget time.Duration) *Series {
	s := Begin(budget, 0)
	s.interval = 5 * time.Millisecond
	return s
}

func TestEachMistakeIsExplainedWithoutAStack(t *testing.T) {
	t.Parallel()
	outside := make(chan struct{})
	const here = `bubble\.TestEach[\w.]+ \(bubble_test\.go:\d+\)`
	for _, c := range []struct {
		name   string
		budget time.Duration
		test   func(*testing.T)
		want   string
	}{
		{"goroutine that ends late", time.Minute, func(*testing.T) { go time.Sleep(lingering - 1) }, `^$`},
		{"timer that was not stopped", time.Minute, func(t *testing.T) { time.AfterFunc(time.Second, t.Fail) }, `^$`},
		{"goroutine that is left", time.Minute, func(*testing.T) {
			go func() { time.Sleep(lingering + 1) }()
		}, `^A goroutine has outlived its run in ` + here + `.*\nClose each client`},
		{"channel from outside", time.Minute, func(*testing.T) {
			go func() { <-outside }()
		}, `^the virtual clock cannot advance, because ` + here + ` waits for something outside`},
		{"mutex", time.Minute, func(*testing.T) {
			var mu sync.Mutex
			for range 2 {
				go func() {
					mu.Lock()
					defer mu.Unlock()
					time.Sleep(time.Second)
				}()
			}
		}, here + ` waits for a mutex\s+fix +Do not hold`},
		{"cleanup that never returns", 0, func(t *testing.T) { t.Cleanup(func() { select {} }) }, `^a run is still busy after the Budget`},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := begin(c.budget)
			err := s.Run(t.Context(), t, func(t *testing.T, _ *Bubble) { c.test(t) })
			got := s.Leftover()
			if err != nil {
				got += err.Error()
			}
			if !regexp.MustCompile(c.want).MatchString(got) || strings.Contains(got, "\ngoroutine ") {
				t.Errorf("got %q, want %s", got, c.want)
			}
		})
	}
}

func TestRunEndsWithItsContext(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := begin(time.Minute).Run(ctx, t, func(*testing.T, *Bubble) { select {} }); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want the error of the context", err)
	}
}

func TestNoChannelEntersOrLeavesABubbleInAPool(t *testing.T) {
	t.Parallel()
	var pool sync.Pool
	use := func(t *testing.T, _ *Bubble) {
		if pool.Get() != nil {
			t.Error("the pool has kept a channel")
		}
		for range 10 {
			pool.Put(make(chan error))
		}
	}
	use(t, nil)
	s := begin(time.Minute)
	for range 2 {
		if err := s.Run(t.Context(), t, use); err != nil {
			t.Fatal(err)
		}
	}
	use(t, nil)
}

func TestWatchdog(t *testing.T) {
	t.Parallel()
	in := func(state string, functions ...string) goroutine {
		const rest = "(0x1)\n\t/src/file.go:12 +0x1f\n"
		return parse(fmt.Sprintf("goroutine 7 [%s, 2 minutes, synctest bubble 3]:\n%s", state, strings.Join(functions, rest)+rest))
	}
	const lock, connection = "sync.(*Mutex).Lock", "github.com/IBM/sarama.(*Broker).Close"
	closer := in("sync.Mutex.Lock", lock, connection)
	reader := in("IO wait", "shop.read")
	const grace, never = 20, 100
	for name, c := range map[string]struct {
		all                  []goroutine
		advances, overBudget bool
		looks                int
		want                 string
	}{
		"socket":          {all: []goroutine{in("sleep (durable)", "shop.retry"), reader}, looks: patience, want: "shop.read (file.go:12)"},
		"cgo":             {all: []goroutine{in("syscall", "kafka._Cfunc_poll")}, looks: patience, want: "replace VirtualTime with Parallel"},
		"franz-go":        {all: []goroutine{in("sync.RWMutex.Lock", "github.com/twmb/franz-go/pkg/kgo.join")}, looks: patience, want: "-tags synctests"},
		"sarama group":    {all: []goroutine{closer}, looks: 1, want: "because sarama holds that mutex"},
		"sarama's socket": {all: []goroutine{closer, reader}, looks: patience, want: "waits for a mutex"},
		"busy sarama":     {all: []goroutine{closer, in("runnable", "shop.send")}, looks: never},
		"sarama's moment": {all: []goroutine{closer}, advances: true, looks: never},
		"sarama's pool":   {all: []goroutine{in("sync.Mutex.Lock", lock, "sync.(*Pool).Get", connection)}, looks: patience, want: "waits for a mutex"},
		"sarama":          {all: []goroutine{in("chan receive", metricsTicker)}, looks: 1, want: "UseNilMetrics"},
		"short waits":     {all: []goroutine{reader}, advances: true, looks: never},
		"slow processor":  {all: []goroutine{reader, in("runnable", "shop.send")}, looks: never},
		"slow disk":       {all: []goroutine{reader, in("syscall", "go.etcd.io/bbolt.write")}, looks: never},
		"long outage":     {advances: true, overBudget: true, looks: never},
		"endless loop":    {all: []goroutine{in("running", "shop.send")}, overBudget: true, looks: grace, want: "Budget"},
	} {
		w := watchdog{grace: grace}
		var beats int64
		var err error
		for err == nil && w.looks < never {
			if c.advances {
				beats++
			}
			err = w.look(beats, c.all, c.overBudget)
		}
		if w.looks != c.looks || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v after %d looks, want %q after %d", name, err, w.looks, c.want, c.looks)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(string(debug.Stack()))
	f.Fuzz(func(t *testing.T, trace string) {
		if place := parse(trace).place(); place == "" || strings.Contains(place, "\n") {
			t.Errorf("the place is %q, want one line", place)
		}
	})
}

func TestNetworkSkipsPortsThatAreTaken(t *testing.T) {
	t.Parallel()
	var b Bubble
	b.id.Store(7)
	n := b.NewNetwork()
	for _, step := range []struct{ address, want string }{{"host:10008", "host:10008"}, {"host:0", "host:10009"}} {
		if l, err := n.Listen(step.address); err != nil || l.Addr().String() != step.want {
			t.Fatalf("listening on %s gives %v and %v, want %s", step.address, l, err, step.want)
		}
	}
}
