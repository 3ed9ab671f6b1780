// Package coordinatortest runs the state machine of a coordinator's partition without a
// broker. The test moves the clock and applies the results of operations.
package coordinatortest

import (
	"cmp"
	"log/slog"
	"time"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// Operation is the function of a timer.
type Operation = func() (coordinator.Outcome, error)

// Runtime implements coordinator.Context.
type Runtime struct {
	Clock    time.Time
	Metadata *election.Image
	Registry *timeline.Registry
	// Timers holds the timers that have not run yet, by key.
	Timers map[string]Timer
	// Count is the number of timers that have been scheduled.
	Count int
}

// Timer runs an operation at some time.
type Timer struct {
	at    time.Time
	order int
	Run   Operation
}

// New returns a Runtime without timers.
func New(clock time.Time, metadata *election.Image) *Runtime {
	return &Runtime{Clock: clock, Metadata: metadata, Registry: timeline.NewRegistry(), Timers: map[string]Timer{}}
}

// Pass moves the clock forward by d. It calls run for each timer that becomes due, in order
// and with the clock at the timer's time.
func (r *Runtime) Pass(d time.Duration, run func(key string, op Operation)) {
	end := r.Clock.Add(d)
	for {
		key, next := "", Timer{at: end.Add(1)}
		for k, t := range r.Timers {
			if cmp.Or(t.at.Compare(next.at), cmp.Compare(t.order, next.order)) < 0 {
				key, next = k, t
			}
		}
		if next.Run == nil {
			break
		}
		if next.at.After(r.Clock) {
			r.Clock = next.at
		}
		delete(r.Timers, key)
		run(key, next.Run)
	}
	r.Clock = end
}

// Partition returns 0.
func (r *Runtime) Partition() int32 { return 0 }

// Now returns Clock.
func (r *Runtime) Now() time.Time { return r.Clock }

// Logger returns a logger that writes nothing.
func (r *Runtime) Logger() *slog.Logger { return slog.New(slog.DiscardHandler) }

// Image returns Metadata.
func (r *Runtime) Image() *election.Image { return r.Metadata }

// Timeline returns Registry.
func (r *Runtime) Timeline() *timeline.Registry { return r.Registry }

// Schedule adds a timer, or replaces the one with the same key.
func (r *Runtime) Schedule(key string, d time.Duration, op Operation) {
	r.Count++
	r.Timers[key] = Timer{r.Clock.Add(d), r.Count, op}
}

// ScheduleRetried is Schedule; it retries nothing.
func (r *Runtime) ScheduleRetried(key string, d time.Duration, op Operation) { r.Schedule(key, d, op) }

// Remind is Schedule for a function without an outcome.
func (r *Runtime) Remind(key string, d time.Duration, remind func()) {
	r.Schedule(key, d, func() (coordinator.Outcome, error) {
		remind()
		return coordinator.Outcome{}, nil
	})
}

// Cancel removes a timer.
func (r *Runtime) Cancel(key string) { delete(r.Timers, key) }

// Scheduled reports whether there is a timer with the key.
func (r *Runtime) Scheduled(key string) bool { _, ok := r.Timers[key]; return ok }

// Until returns the time until a timer runs, or 0 if there is no such timer.
func (r *Runtime) Until(key string) time.Duration {
	if !r.Scheduled(key) {
		return 0
	}
	return max(r.Timers[key].at.Sub(r.Clock), 1)
}
