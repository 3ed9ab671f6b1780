// Package bubble runs a test again and again in virtual time. Where package testing/synctest would panic or hang, it says
// in one sentence what to change.
package bubble

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"          //nolint:depguard // A bubble belongs to a test.
	"testing/synctest" //nolint:depguard // This package wraps it.
	"time"

	"github.com/minikafka/minikafka/internal/base/goroutines"
	"github.com/minikafka/minikafka/internal/base/notify"
)

// These durations are in virtual time.
const (
	// beatInterval is how often a bubble shows that its clock advances.
	beatInterval = 100 * time.Millisecond
	// lingering is the time for the goroutines of closed clients to end. sarama's circuit breaker sleeps for 10 s.
	lingering = time.Minute
)

// Bubble is one run of a test.
type Bubble struct {
	id    atomic.Int64 // as in stack traces; 0 until the test begins
	beats atomic.Int64
	// abandoned is set when nobody waits for the bubble any more. Go cannot end it, so it is held instead.
	abandoned atomic.Bool
	// never is from outside the bubble, so a goroutine that waits for it stops the clock.
	never chan struct{}
	ended chan struct{}
	left  []goroutine // valid when ended is closed
}

func start(t *testing.T, test func(*testing.T, *Bubble)) *Bubble {
	b := &Bubble{never: make(chan struct{}), ended: make(chan struct{})}
	today := time.Now()
	go func() {
		defer close(b.ended)
		defer b.recoverLeftovers()
		synctest.Test(t, func(t *testing.T) {
			b.id.Store(goroutines.OwnBubble())
			// Go's virtual clock begins in 2000, and brokers refuse records with a timestamp in their future.
			notify.Sleep(context.Background(), time.Until(today))
			t.Cleanup(b.linger)
			t.Cleanup(b.beat())
			test(t, b)
		})
	}()
	return b
}

// HoldIfAbandoned never returns if the bubble's test has been ended without it. Such a test must not be failed or written to.
func (b *Bubble) HoldIfAbandoned() {
	if b.abandoned.Load() {
		<-b.never
	}
}

// beat counts the beats in the background.
func (b *Bubble) beat() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var beating sync.WaitGroup
	beating.Go(func() {
		for notify.Sleep(ctx, beatInterval) {
			b.HoldIfAbandoned()
			b.beats.Add(1)
		}
	})
	return func() {
		cancel()
		beating.Wait()
	}
}

// linger lets time pass if goroutines are left, because the clock stops with the end of the test.
func (b *Bubble) linger() {
	synctest.Wait()
	if len(b.leftovers()) > 0 {
		notify.Sleep(context.Background(), lingering)
	}
	b.HoldIfAbandoned()
}

func (b *Bubble) leftovers() (left []goroutine) {
	for _, g := range goroutinesOf(b.id.Load()) {
		if !g.Has("testing/synctest.") {
			left = append(left, g)
		}
	}
	return left
}

// recoverLeftovers ends the panic with which synctest reports goroutines that have outlived the test. They never run again.
func (b *Bubble) recoverLeftovers() {
	p := recover()
	if p == nil {
		return
	}
	if !strings.Contains(fmt.Sprint(p), "main bubble goroutine has exited") { // Its type is private.
		panic(p)
	}
	b.left = b.leftovers()
}
