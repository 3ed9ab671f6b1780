package election

import (
	"sync/atomic"
	"time"

	"github.com/minikafka/minikafka/internal/durations"
)

// afterFault is [time.AfterFunc] for a timeout that a busy machine alone must not cause. It calls f after d if
// impaired returns true then, and otherwise starts over.
func afterFault(d time.Duration, impaired func() bool, f func()) (stop func()) {
	var stopped atomic.Bool
	var timer *time.Timer
	timer = time.AfterFunc(durations.Forever, func() {
		switch {
		case stopped.Load():
		case impaired():
			f()
		default:
			timer.Reset(max(d, time.Millisecond))
		}
	})
	timer.Reset(d) // only now, because the function uses the variable
	return func() {
		stopped.Store(true)
		timer.Stop()
	}
}
