package bubble

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

const (
	lookInterval = time.Second
	// patience is the number of looks for which a bubble may wait for something outside.
	patience = 10
	// advancingFactor lengthens the grace while the clock advances. Such a run ends by its own time limit, unless a cleanup hangs.
	advancingFactor = 12
)

// metricsTicker is the goroutine that sarama's metrics start. It waits for a ticker from outside, and never ends.
const metricsTicker = "go-metrics.(*meterArbiter).tick"

const withoutVirtualTime = "replace VirtualTime with Parallel: 32"

var errOverBudget = errors.New("a run is still busy after the Budget: " +
	"raise that, look for a loop that never sleeps and for a cleanup that never returns, or " + withoutVirtualTime)

// watchdog decides whether to give up on a bubble. It counts looks and not time, so a stop at a breakpoint counts only once.
// And it tells a slow machine from a stopped clock, because there some goroutine is ready to run.
type watchdog struct {
	grace int // the number of looks that the bubble gets even beyond the budget

	looks       int
	beats       int64     // at the last look
	lastAdvance int       // the last look that has found more beats
	stalled     int       // consecutive looks that have found the clock stopped
	culprit     goroutine // at the last of those
}

// look takes the state of the bubble, and returns an error if it should be abandoned.
func (w *watchdog) look(beats int64, all []goroutine, overBudget bool) error {
	w.looks++
	advanced := beats != w.beats
	w.beats = beats
	if advanced {
		w.lastAdvance = w.looks
	}
	if i := slices.IndexFunc(all, func(g goroutine) bool { return g.has(metricsTicker) }); i >= 0 {
		return explainStall(all[i])
	}
	i := slices.IndexFunc(all, goroutine.stopsClock)
	if advanced || i < 0 || slices.ContainsFunc(all, goroutine.works) {
		w.stalled = 0
	} else {
		w.stalled++
		w.culprit = all[i]
	}
	switch {
	case w.stalled >= patience:
		return explainStall(w.culprit)
	case overBudget && (w.looks-w.lastAdvance >= w.grace || w.looks >= advancingFactor*w.grace):
		return w.cutOff(errOverBudget)
	}
	return nil
}

// cutOff returns the error for a bubble whose time is up. That is reason, unless its clock has stopped.
func (w *watchdog) cutOff(reason error) error {
	if w.stalled > 1 {
		return explainStall(w.culprit)
	}
	return reason
}

func explainStall(g goroutine) error {
	what := "something outside its run"
	remedy := "create its channels and timers inside the test, give each client the cluster's dialer, or " + withoutVirtualTime
	switch {
	case g.has(metricsTicker):
		remedy = "for sarama, set metrics.UseNilMetrics = true (github.com/rcrowley/go-metrics)"
	case g.waitsForMutex() && g.waitsIn("kgo."):
		what = "a mutex"
		remedy = "use franz-go 1.21 or later with go test -tags synctests, or " + withoutVirtualTime
	case g.waitsForMutex() && g.waitsIn("sarama."):
		what = "a mutex"
		remedy = "sarama holds it while it waits, so " + withoutVirtualTime
	case g.waitsForMutex():
		what = "a mutex"
		remedy = "do not hold that mutex while waiting, or " + withoutVirtualTime
	}
	return fmt.Errorf("the virtual clock cannot advance, because %s waits for %s: %s", g.place(), what, remedy)
}

func explainLeftover(g goroutine) string {
	remedy := "close each client and end each goroutine"
	if g.has("kafka-go.(*connPool)") || g.has("kafka-go.(*connGroup)") {
		remedy = "call CloseIdleConnections on the kafka.Transport"
	}
	return fmt.Sprintf("A goroutine has outlived its run in %s, and keeps the run's memory: %s before the test returns.", g.place(), remedy)
}
