package backstage

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"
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
		if !errors.Is(err, ErrTimeout) || !errors.Is(err, refused) || errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want a timeout with the last error before the deadline", err)
		}
	})
}
