package explore_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/explore"
)

func TestDeadlineOfExtrasSparesTheOtherRuns(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		left               time.Duration
		hangs, begins, gap bool
	}{
		"no time":     {left: time.Millisecond, gap: true},
		"enough time": {left: time.Hour, begins: true},
		"cut off":     {left: time.Hour, hangs: true, begins: true, gap: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			begun := false
			test := explore.Test(func(ctx context.Context, run *explore.TestRun) error {
				begun = begun || strings.HasPrefix(run.Name(), "unnoticed-crash")
				if begun && c.hangs {
					<-ctx.Done()
					return nil
				}
				kafka := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1), minISR("2"))
				defer kafka.Close()
				err := run.Begin(kafka.Unchecked())
				client := producer(t, kafka)
				defer client.Close()
				kafka.Sent("orders", "order-0", client.ProduceSync(ctx, kgo.StringRecord("order-0")).FirstErr())
				run.End(explore.TestEnd{})
				return err
			})
			o := explore.Options{Strict: true, ExtrasDeadline: time.Now().Add(c.left), Replay: func(name string) string { return name }}
			r, err := explore.Explore(t.Context(), test, o)
			if err != nil || r.Err() != nil || r.Fails() {
				t.Fatalf("%s: got %v, want a pass:\n%v", name, err, r)
			}
			gap := strings.Contains(strings.Join(r.Caveats(), "\n"), "unnoticed-crash")
			if begun != c.begins || gap != c.gap || strings.Contains(r.Summary(), "Raise the test's timeout") != c.gap {
				t.Errorf("%s: the extra has begun: %v\n%v", name, begun, r)
			}
		})
	}
}
