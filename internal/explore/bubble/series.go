package bubble

import (
	"context"
	"runtime"
	"sync"
	"testing" //nolint:depguard // A bubble belongs to a test.
	"time"
)

// turn is held while a bubble runs. Bubbles must not overlap anywhere in the process, because they would share pools: see [emptyPools].
var turn sync.Mutex

// Series runs bubbles one after the other. Its methods must not be called concurrently.
type Series struct {
	budgetEnd time.Time
	windDown  time.Duration
	interval  time.Duration // between two looks at a bubble
	longest   int           // the most looks that a finished bubble has taken
	left      []goroutine   // by the first bubble that has left any
}

// Begin returns a series whose budget counts from now on, in real time. windDown is the time for a bubble to end after its
// context has.
func Begin(budget, windDown time.Duration) *Series {
	emptyPools()
	return &Series{budgetEnd: time.Now().Add(budget), windDown: windDown, interval: lookInterval}
}

// Renew replaces the budget by one that counts from now on.
func (s *Series) Renew(budget time.Duration) { s.budgetEnd = time.Now().Add(budget) }

// Run runs test in a bubble. After an error the bubble is abandoned. The error is that of ctx, or says what to change.
func (s *Series) Run(ctx context.Context, t *testing.T, test func(*testing.T, *Bubble)) error {
	turn.Lock()
	defer turn.Unlock()
	defer emptyPools()
	b := start(t, test)
	if err := s.await(ctx, b); err != nil {
		b.abandoned.Store(true)
		return err
	}
	if s.left == nil {
		s.left = b.left
	}
	return nil
}

// Leftover returns a sentence about a goroutine that has outlived its bubble, or "".
func (s *Series) Leftover() string {
	if len(s.left) == 0 {
		return ""
	}
	return explainLeftover(s.left[0])
}

// await watches a bubble in real time until it ends.
func (s *Series) await(ctx context.Context, b *Bubble) error {
	w := watchdog{grace: patience + 3*s.longest}
	for {
		select {
		case <-b.ended:
			s.longest = max(s.longest, w.looks)
			return nil
		case <-time.After(s.interval):
			if err := w.look(b.beats.Load(), goroutinesOf(b.id.Load()), time.Now().After(s.budgetEnd)); err != nil {
				return err
			}
		case <-ctx.Done():
			select {
			case <-b.ended:
				return nil
			case <-time.After(s.windDown):
				return w.cutOff(ctx.Err())
			}
		}
	}
}

// emptyPools empties each sync.Pool, which takes two collections. sarama's SyncProducer keeps channels in one. A channel
// from outside stops the clock of a bubble, and one that leaves its bubble ends the process.
func emptyPools() {
	runtime.GC()
	runtime.GC()
}
