package mini_test

import (
	"bytes"
	"context"
	"log/slog"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// startBacklog returns a broker with the topics orders and metrics, and a connection that it has accepted.
func startBacklog(t *testing.T, opts ...minikafka.Option) (*minikafka.Cluster, *rawclient.Conn) {
	c := minikafka.Start(t, append(opts, minikafka.Topic("orders", 1), minikafka.Topic("metrics", 1), minikafka.AcceptLoss())...)
	conn, err := c.DialContext(t.Context(), "tcp", c.Addrs()[0])
	if err != nil {
		t.Fatal(err)
	}
	client := rawclient.New(conn, "shop")
	client.SetTimeout(time.Minute)
	t.Cleanup(func() { _ = client.Close() })
	if _, err := client.Request(&kmsg.ApiVersionsRequest{}); err != nil {
		t.Fatal(err)
	}
	return c, client
}

func withoutAcks(topic string, valueBytes int) *kmsg.ProduceRequest {
	batch := rawclient.NewBatch(strings.Repeat("x", valueBytes)).At(time.Now().UnixMilli()).Bytes()
	return &kmsg.ProduceRequest{Version: 9, Topics: []kmsg.ProduceRequestTopic{{
		Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}},
	}}}
}

func sendCopies(t *testing.T, client *rawclient.Conn, q kmsg.Request, copies int) {
	if err := client.Write(bytes.Repeat(client.Frame(q), copies)); err != nil {
		t.Fatal(err)
	}
}

// keepSending repeats a request until the test ends, and reads no response.
func keepSending(t *testing.T, client *rawclient.Conn, q kmsg.Request) {
	var sender sync.WaitGroup
	sender.Go(func() {
		for {
			if client.Send(q) != nil {
				return
			}
		}
	})
	t.Cleanup(func() {
		_ = client.Close()
		sender.Wait()
	})
}

// refillingLog sends a further request for each Produce request that it logs, so that the broker never catches up.
type refillingLog struct {
	slog.Handler
	send func()
}

func (*refillingLog) Enabled(context.Context, slog.Level) bool { return true }
func (l *refillingLog) WithAttrs([]slog.Attr) slog.Handler     { return l }

func (l *refillingLog) Handle(_ context.Context, r slog.Record) error {
	for a := range r.Attrs {
		if a.Value.String() == "Produce" {
			l.send()
		}
	}
	return nil
}

// The clock stands still here, because the broker never waits.
func TestLookingInsideReturnsBesideAFloodInABubble(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		refill := &refillingLog{Handler: slog.DiscardHandler}
		c, client := startBacklog(t, minikafka.Logger(slog.New(refill)))
		metric := withoutAcks("metrics", 1000)
		frame := client.Frame(metric)
		refill.send = func() { _ = client.Write(frame) } // It fails when the test has ended.
		const sent = 100
		sendCopies(t, client, metric, sent)
		if got := len(c.Records("metrics")); got < sent {
			t.Errorf("Records shows %d of the first %d records", got, sent)
		}
		c.Partition("metrics", 0)
		c.Partition("orders", 0)
		c.Status()
	})
}

func TestLookingInsideShowsAWholeBacklog(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux shows what a client has written")
	}
	for name, test := range map[string]struct {
		metrics, orders, valueBytes int
		closes                      bool
	}{
		"10 MB in large requests":        {0, 10, 1_000_000, true},
		"10 MB in small requests":        {0, 5000, 2000, true},
		"behind 10 MB for another topic": {5000, 1, 2000, true},
		"open, behind another topic":     {300, 1, 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			c, client := startBacklog(t)
			sendCopies(t, client, withoutAcks("metrics", test.valueBytes), test.metrics)
			sendCopies(t, client, withoutAcks("orders", test.valueBytes), test.orders)
			if test.closes {
				_ = client.Close()
			}
			if got := len(c.Records("orders")); got != test.orders {
				t.Errorf("Records shows %d of %d records", got, test.orders)
			}
		})
	}
}

func TestLookingInsideShowsARecordInAFloodOfAnotherTopic(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, client := startBacklog(t, minikafka.Logger(slog.New(slowProduceLog{slog.DiscardHandler})))
		metric := withoutAcks("metrics", 1000)
		sendCopies(t, client, metric, 100)
		sendCopies(t, client, withoutAcks("orders", 1), 1)
		keepSending(t, client, metric)
		synctest.Wait()
		if got := len(c.Records("orders")); got != 1 {
			t.Errorf("Records shows %d records, want 1", got)
		}
		_ = client.Close()
		c.Records("metrics") // The slow log must not sleep while the cluster closes.
	})
}

func TestLookingInsideSkipsAClientThatReadsNoResponses(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, client := startBacklog(t)
		keepSending(t, client, &kmsg.ApiVersionsRequest{})
		synctest.Wait()
		began := time.Now()
		c.Records("orders")
		if waited := time.Since(began); waited > 0 {
			t.Errorf("Records has waited for %v", waited)
		}
	})
}
