package engine

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/server/cluster"
)

// A check that sends requests is repeated at its own pace, and never after the deadline.
func TestAskUntil(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := New(nil, nil, time.Second, nil, slog.New(slog.DiscardHandler))
		ctx, cancel := s.Deadline()
		defer cancel()
		refused := errors.New("refused")
		var asked []time.Duration
		begin := time.Now()
		err := s.AskUntil(ctx, "a leader", func() error {
			asked = append(asked, time.Since(begin))
			if len(asked) < 3 {
				s.Changed.Signal() // A fault has applied to a request of some client.
				return refused
			}
			<-ctx.Done()
			return ctx.Err()
		})
		if len(asked) != 3 || asked[2] != 2*requestPause {
			t.Errorf("asked at %v, want three times with pauses of %v", asked, requestPause)
		}
		if !errors.Is(err, cluster.ErrTimeout) || !errors.Is(err, refused) || errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want a timeout with the last error before the deadline", err)
		}
	})
}

// pausedEngine is a cluster whose brokers never describe their state.
type pausedEngine struct{ Engine }

func (pausedEngine) Describe(ctx context.Context) string {
	<-ctx.Done()
	return "unknown"
}

func (pausedEngine) Coordinators(ctx context.Context, _ string) ([]int32, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestPausedBrokerHardlyProlongsAWait(t *testing.T) {
	t.Parallel()
	for limit, want := range map[time.Duration]time.Duration{100 * time.Millisecond: 300 * time.Millisecond, 30 * time.Second: 33 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			s := New(nil, nil, limit, nil, slog.New(slog.DiscardHandler))
			s.Engine = pausedEngine{}
			ctx, cancel := s.Deadline()
			defer cancel()
			begin := time.Now()
			err := s.WithState(s.AskUntil(ctx, Healthy, func() error { return errNotYet }))
			if took := time.Since(begin); took != want || !errors.Is(err, cluster.ErrTimeout) {
				t.Errorf("a wait of %v ended after %v with %v, want a timeout after %v", limit, took, err, want)
			}
		})
	}
}
