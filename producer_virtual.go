package minikafka

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"testing" //nolint:depguard // A bubble belongs to a test.
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/explore/bubble"
	"github.com/minikafka/minikafka/internal/explore/producertest"
)

// ballastBytes of memory that is never touched make Go collect garbage less often. The heap of a single run is so small
// that collections would take much of its time. Unlike GOGC, that changes no setting of the user.
const ballastBytes = 32 << 20

// inBubbles puts each run of a host into virtual time. leftover returns a sentence about a goroutine that has outlived its run, or "".
func inBubbles(host runHost, deadline time.Time, timeout time.Duration) (_ runHost, leftover func() string) {
	budget := max(timeout, producertest.DefaultTimeout) // Code that never waits does not reach its timeout in virtual time.
	bubbles := bubble.Begin(budget, windDown)
	ballast := make([]byte, ballastBytes)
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
		runtime.KeepAlive(ballast)
		if stall != nil {
			return false, producertest.Abandoned{Cause: forProducer(stall, budget)}
		}
		return fails, err
	}, bubbles.Leftover
}

// forProducer adapts the error of an abandoned bubble to the producer test, which has no Budget, and no t for a run.
func forProducer(stall error, budget time.Duration) error {
	switch {
	case errors.Is(stall, bubble.ErrOverBudget):
		return advice.Add(fmt.Errorf("the code is still busy after %v of real time", budget),
			"Look for a loop that never sleeps.", "If the run only needs more time, raise the Timeout, or leave out VirtualTime.")
	case errors.Is(stall, bubble.ErrOutside):
		return advice.Add(stall, "If your code gets t.Context(), give it context.Background() instead, because t is outside the run.")
	}
	return stall
}
