package notify

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestTimerFiresOnceForItsLastDuration(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		timer := NewTimer(0)
		for _, d := range []time.Duration{time.Hour, 0, time.Nanosecond, -time.Second} {
			timer.Reset(time.Second)
			time.Sleep(time.Second) // The next Reset coincides with the firing.
			begin := time.Now()
			timer.Reset(d)
			<-timer.C
			if took := time.Since(begin); took != max(d, 0) {
				t.Errorf("a timer of %v has fired after %v", d, took)
			}
			timer.Reset(d)
			timer.Stop()
			time.Sleep(2 * time.Hour)
			if len(timer.C) > 0 {
				t.Errorf("a stopped timer of %v has fired", d)
			}
		}
	})
}

// With the timers of package time, this test crashes the race detector of Go 1.26.
func TestTimersThatAreDueAreSafeInABubble(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var all sync.WaitGroup
		for range 16 {
			all.Go(func() {
				unwatched := NewTimer(time.Second)
				time.Sleep(time.Minute)
				<-unwatched.C
				for range 2000 {
					<-NewTimer(0).C
					if !Sleep(t.Context(), 0) {
						t.Error("a sleep of no time was cut short")
					}
				}
			})
		}
		all.Wait()
	})
}
