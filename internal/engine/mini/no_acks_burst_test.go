package mini_test

import (
	"log/slog"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
)

func TestLookingInsideShowsARecordBehindABurst(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux shows what a client has written")
	}
	for _, megabytes := range []int{1, 3, 10} { // TCP queues only a part of the last one.
		c, client := startBacklog(t)
		sendCopies(t, client, withoutAcks("metrics", 20_000), 50*megabytes)
		sendCopies(t, client, withoutAcks("orders", 1), 1)
		if got := len(c.Records("orders")); got != 1 {
			t.Errorf("behind %d MB, Records shows %d records, want 1", megabytes, got)
		}
	}
}

func TestLookingInsideWaitsForASlowBroker(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, client := startBacklog(t, minikafka.Logger(slog.New(slowProduceLog{slog.DiscardHandler})))
		const sent = 500 // They take 2.5 s.
		sendCopies(t, client, withoutAcks("orders", 1), sent)
		if got := len(c.Records("orders")); got != sent {
			t.Errorf("Records shows %d of %d records", got, sent)
		}
	})
}

// A timer would never fire in a bubble that also has a busy producer.
func TestLookingInsideNeedsNoTimerWhenResponsesPileUp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, client := startBacklog(t, minikafka.Topic("wide", 100))
		sendCopies(t, client, &kmsg.MetadataRequest{Version: 8}, 150) // The broker gets them in one read.
		began := time.Now()
		c.Records("orders")
		if waited := time.Since(began); waited > 0 {
			t.Errorf("Records has waited for %v", waited)
		}
	})
}
