package minikafka

import (
	"context"
	"errors"
	"fmt"
	"testing" //nolint:depguard // A bubble belongs to a test.
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/explore/bubble"
	"github.com/minikafka/minikafka/internal/explore/producertest"
)

// inBubbles puts each run of a host into virtual time. leftover returns a sentence about a goroutine that has outlived its run, or "".
func inBubbles(host runHost, deadline time.Time, timeout time.Duration) (_ runHost, leftover func() string) {
	budget := max(timeout, producertest.DefaultTimeout) // Code that never waits does not reach its timeout in virtual time.
	bubbles := bubble.Begin(budget, windDown)
	return func(t *testing.T, play producertest.Play, opts []Option) (bool, error) {
		ctx := t.Context()
		if !deadline.IsZero() {
			var cancel context.CancelFunc
			ctx, cancel = context.WithDeadline(ctx, deadline)
			defer cancel()
		}
		fails := false
		err := errors.New("minikafka: the cluster of " + t.Name() + " has not started") // if the host ends the bubble
		bubbles.Renew(budget)
		stall := bubbles.Run(ctx, t, func(t *testing.T, b *bubble.Bubble) {
			defer b.HoldIfAbandoned()
			fails, err = host(t, play, append([]Option{Network(b.NewNetwork())}, opts...))
		})
		if errors.Is(stall, bubble.ErrOverBudget) {
			stall = advice.Add(fmt.Errorf("the code is still busy after %v of real time", budget),
				"Look for a loop that never sleeps.", "If the run only needs more time, raise the Timeout, or leave out VirtualTime.")
		}
		if stall != nil {
			return false, producertest.Abandoned{Cause: stall}
		}
		return fails, err
	}, bubbles.Leftover
}
