package control

import (
	"bytes"
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/cluster"
)

// steadyBacklog is a log that makes each Produce request slow, and then sends another, as long as send is set.
type steadyBacklog struct {
	slog.Handler
	send atomic.Pointer[func()]
}

func (*steadyBacklog) Enabled(context.Context, slog.Level) bool { return true }
func (b *steadyBacklog) WithAttrs([]slog.Attr) slog.Handler     { return b }

func (b *steadyBacklog) Handle(_ context.Context, r slog.Record) error {
	for a := range r.Attrs {
		if send := b.send.Load(); send != nil && a.Value.String() == "Produce" {
			time.Sleep(100 * time.Millisecond)
			(*send)()
		}
	}
	return nil
}

func TestCommandsWaitForABacklogOnlyOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		backlog := &steadyBacklog{Handler: slog.DiscardHandler}
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 30), minikafka.Topic("metrics", 1, minikafka.Replicas(0, 0)),
			minikafka.Logger(slog.New(backlog)), minikafka.AcceptLoss())
		e := NewExecutor(c.Unchecked())
		if r := e.Do(Request{Verb: "groups reset", Args: []string{"readers", "orders"}}); r.Error != "" {
			t.Fatal(r.Error)
		}
		conn, err := c.DialContext(t.Context(), "tcp", c.Addrs()[0])
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		client := rawclient.New(conn, "shop")
		client.SetTimeout(time.Hour)
		metric := []kmsg.ProduceRequestTopicPartition{{Records: rawclient.NewBatch("1").At(time.Now().UnixMilli()).Bytes()}}
		frame := client.Frame(&kmsg.ProduceRequest{Version: 9, Topics: []kmsg.ProduceRequestTopic{{Topic: "metrics", Partitions: metric}}})
		send := func() { _ = client.Write(frame) } // Without a backlog, the commands would be too quick for this test.
		backlog.send.Store(&send)
		// A wait ends with one of the broker's reads, so the first of those must get the whole backlog.
		if err := client.Write(bytes.Repeat(frame, 10)); err != nil {
			t.Fatal(err)
		}
		records := Request{Verb: "records", Args: []string{"orders"}, Reading: &cluster.Reading{}}
		for _, req := range []Request{line("groups"), line("groups readers"), records, line("split 0 1,2")} {
			began := time.Now()
			r := e.Do(req)
			if took := time.Since(began); r.Error != "" || took < time.Second/2 || took > 3*time.Second/2 {
				t.Errorf("%s %v took %v behind a backlog of 1s: %s", req.Verb, req.Args, took, r.Error)
			}
		}
		backlog.send.Store(nil)
		time.Sleep(time.Second) // The log must not sleep while the cluster closes.
	})
}
