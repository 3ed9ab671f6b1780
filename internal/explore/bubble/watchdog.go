package bubble

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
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

const withoutVirtualTime = "If you cannot, replace VirtualTime with Parallel: 32."

// The error of a stall wraps what its goroutine waits for.
var (
	ErrOutside = errors.New("something outside its run")
	errMutex   = errors.New("a mutex")
)

// ErrOverBudget is the error of a bubble that neither ends nor stalls.
var ErrOverBudget = advice.Add(errors.New("a run is still busy after the Budget"),
	"Look for a loop that never sleeps, and for a cleanup that never returns.",
	"If the run only needs more time, raise the Budget, or replace VirtualTime with Parallel: 32.")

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
	if i := slices.IndexFunc(all, func(g goroutine) bool { return g.Has(metricsTicker) }); i >= 0 {
		return explainStall(all[i])
	}
	i := slices.IndexFunc(all, goroutine.stopsClock)
	if advanced || i < 0 || slices.ContainsFunc(all, goroutine.works) {
		w.stalled = 0
	} else {
		w.stalled++
		w.culprit = all[i]
	}
	isHopeless := w.stalled > 0 && !slices.ContainsFunc(all, goroutine.mayBeWokenFromOutside)
	switch {
	case w.stalled >= patience, isHopeless:
		return explainStall(w.culprit)
	case overBudget && (w.looks-w.lastAdvance >= w.grace || w.looks >= advancingFactor*w.grace):
		return w.cutOff(ErrOverBudget)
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
	what := ErrOutside
	if g.waitsForMutex() {
		what = errMutex
	}
	err := fmt.Errorf("the virtual clock cannot advance, because %s waits for %w", g.place(), what)
	switch {
	case g.Has(metricsTicker):
		return advice.Add(err, "For sarama, set metrics.UseNilMetrics = true (github.com/rcrowley/go-metrics).")
	case !g.waitsForMutex():
		return advice.Add(err, "Create its channels and timers inside the test.", "Give each client the cluster's dialer.", withoutVirtualTime)
	case g.waitsIn("kgo."):
		return advice.Add(err, "Use franz-go 1.21 or later, and run go test -tags synctests.", withoutVirtualTime)
	case g.waitsIn("sarama."):
		return advice.Add(err, "Replace VirtualTime with Parallel: 32, because sarama holds that mutex while it waits.")
	}
	return advice.Add(err, "Do not hold that mutex while you wait.", withoutVirtualTime)
}

func explainLeftover(g goroutine) string {
	remedy := "Close each client and end each goroutine before the run ends."
	if g.Has("kafka-go.(*connPool)") || g.Has("kafka-go.(*connGroup)") {
		remedy = "Call CloseIdleConnections on the kafka.Transport before the run ends."
	}
	return fmt.Sprintf("A goroutine has outlived its run in %s, and keeps the run's memory.\n%s", g.place(), remedy)
}
