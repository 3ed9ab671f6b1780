package proxy_test

import (
	"context"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine/proxy"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

func start(t *testing.T, c *minikafka.Cluster, config cluster.ProxyConfig) *proxy.Proxy {
	t.Helper()
	config.To = c.Addrs()
	p, err := proxy.Start(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p
}

func newClient(t testing.TB, seeds []string, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	cl, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(seeds...), kgo.DefaultProduceTopic("orders"), kgo.MetadataMinAge(10 * time.Millisecond),
	}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	return cl
}

// values collects the values of records, and a "|" for each marker.
func values(all *[]string) func(*log.Batch) error {
	return func(b *log.Batch) error {
		records, err := log.Records(*b, 1<<20)
		for _, r := range records {
			if b.Control() {
				r.Value = []byte("|")
			}
			*all = append(*all, string(r.Value))
		}
		return err
	}
}

func TestRead(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
	p := start(t, c, cluster.ProxyConfig{})
	ctx, cancel := context.WithTimeout(t.Context(), proxy.Patience)
	defer cancel()
	cl := newClient(t, p.Addrs(), kgo.TransactionalID("shop"))
	for i, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit} {
		if err := cl.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		for j := range 2 {
			if err := cl.ProduceSync(ctx, kgo.StringRecord(strconv.Itoa(10*i+j))).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
		if err := cl.EndTransaction(ctx, end); err != nil {
			t.Fatal(err)
		}
		if i == 1 {
			// A marker that is under way would be written again.
			c.Wait("the abort to complete", func() bool { return c.Transaction("shop").State == "CompleteAbort" })
			c.Leader("orders", 0).Crash()
		}
	}
	c.Records("orders") // waits for the last marker
	o, err := p.Offsets(ctx, "orders", 0)
	if want := (proxy.Offsets{Start: 0, LastStable: 9, HighWatermark: 9, End: 9}); err != nil || o != want {
		t.Fatalf("offsets %+v, %v, want %+v", o, err, want)
	}
	for _, x := range []struct {
		read     func(context.Context, string, int32, int64, int64, func(*log.Batch) error) error
		from, to int64
		want     []string
	}{
		{p.Read, 0, o.HighWatermark, []string{"0", "1", "|", "10", "11", "|", "20", "21", "|"}},
		{p.Read, 4, 7, []string{"11", "|", "20"}},
		{p.ReadCommitted, 0, o.LastStable, []string{"0", "1", "20", "21"}},
		{p.ReadCommitted, 4, o.LastStable, []string{"20", "21"}}, // from the middle of an aborted transaction
	} {
		var got []string
		if err := x.read(ctx, "orders", 0, x.from, x.to, values(&got)); err != nil || !slices.Equal(got, x.want) {
			t.Errorf("offsets %d to %d: %v, %v, want %v", x.from, x.to, got, err, x.want)
		}
	}
}

// A reader waits for records, also while leaders change.
func TestReadFollowsLeaders(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
	p := start(t, c, cluster.ProxyConfig{})
	ctx, cancel := context.WithTimeout(t.Context(), proxy.Patience)
	defer cancel()
	var got []string
	done := make(chan error)
	go func() { done <- p.Read(ctx, "orders", 0, 0, 3, values(&got)) }()
	cl := newClient(t, c.Addrs())
	for i := range 3 {
		if err := cl.ProduceSync(ctx, kgo.StringRecord(strconv.Itoa(i))).FirstErr(); err != nil {
			t.Fatal(err)
		}
		leader := c.Leader("orders", 0)
		leader.Crash()
		leader.Restart()
		c.WaitHealthy()
	}
	if err := <-done; err != nil || !slices.Equal(got, []string{"0", "1", "2"}) {
		t.Errorf("read %v, %v", got, err)
	}
}
