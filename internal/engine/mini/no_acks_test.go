package mini_test

import (
	"context"
	"crypto/tls"
	"log/slog"
	"maps"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/audit"
)

// startWithoutAcks returns a cluster with the topic orders, and a function that writes a record to its leader with acks=0.
// prepare may replace the connection.
func startWithoutAcks(t *testing.T, prepare func(*minikafka.Cluster, net.Conn) net.Conn, opts ...minikafka.Option) (*minikafka.Cluster, func()) {
	c := minikafka.Start(t, append(opts, minikafka.Brokers(3), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1, 2)))...)
	conn, err := c.DialContext(t.Context(), "tcp", c.Addrs()[0])
	if err != nil {
		t.Fatal(err)
	}
	if prepare != nil {
		conn = prepare(c, conn)
	}
	client := rawclient.New(conn, "shop")
	t.Cleanup(func() { _ = client.Close() })
	for range 20 { // After some responses, TCP delays its acknowledgements.
		if _, err := client.Request(&kmsg.ApiVersionsRequest{}); err != nil {
			t.Fatal(err)
		}
	}
	return c, func() { sendWithoutAcks(t, client) }
}

func sendWithoutAcks(t *testing.T, client *rawclient.Conn) {
	batch := rawclient.NewBatch("a book").At(time.Now().UnixMilli()).Bytes()
	if err := client.Send(&kmsg.ProduceRequest{Version: 9, TimeoutMillis: 1000, Topics: []kmsg.ProduceRequestTopic{{
		Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}},
	}}}); err != nil {
		t.Fatal(err)
	}
}

// franz-go sends its records on a connection of their own, and with acks=0 it waits for no response there.
func TestFirstRequestOfAConnectionShows(t *testing.T) {
	t.Parallel()
	ways := maps.Clone(lookInside)
	ways["the audit"] = func(c *minikafka.Cluster) int {
		c.ExpectCount("orders", 1)
		return 1 - int(c.Audit().Count(audit.Missing))
	}
	for network, options := range map[string][]minikafka.Option{"TCP": nil, "in memory": {minikafka.InMemory()}} {
		for way, count := range ways {
			t.Run(network+"/"+way, func(t *testing.T) {
				if runtime.GOOS != "linux" && network == "TCP" {
					t.Skip("only on Linux has a write reached the other socket when it returns")
				}
				t.Parallel()
				c := minikafka.Start(t, append(options, minikafka.Brokers(3), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1, 2)))...)
				var conn net.Conn
				for range 20 { // The last one has to wait for the others.
					var err error
					if conn, err = c.DialContext(t.Context(), "tcp", c.Addrs()[0]); err != nil {
						t.Fatal(err)
					}
					defer conn.Close()
				}
				sendWithoutAcks(t, rawclient.New(conn, "shop"))
				if got := count(c); got != 1 {
					t.Errorf("got %d records, want 1", got)
				}
			})
		}
	}
}

func TestLookingInsideShowsWhatWasSentWithoutAcks(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		prepare func(*minikafka.Cluster, net.Conn) net.Conn
		options []minikafka.Option
	}{
		"TCP":       {},
		"in memory": {options: []minikafka.Option{minikafka.InMemory()}},
		"TLS": {options: []minikafka.Option{minikafka.TLS()}, prepare: func(c *minikafka.Cluster, conn net.Conn) net.Conn {
			config := c.ClientTLS("shop")
			config.ServerName = "localhost"
			return tls.Client(conn, config)
		}},
		"Nagle's algorithm": {prepare: func(_ *minikafka.Cluster, conn net.Conn) net.Conn {
			_ = conn.(*net.TCPConn).SetNoDelay(false)
			return conn
		}},
		"beside a fault": {prepare: func(c *minikafka.Cluster, conn net.Conn) net.Conn {
			c.Fault(minikafka.Fault{APIs: []string{"ApiVersions", "Produce"}, Effect: minikafka.Observe, Count: minikafka.Always})
			return conn
		}},
	} {
		t.Run(name, func(t *testing.T) {
			if runtime.GOOS != "linux" && name != "in memory" {
				t.Skip("only on Linux has a write reached the other socket when it returns")
			}
			t.Parallel()
			c, send := startWithoutAcks(t, test.prepare, test.options...)
			sent := 0
			for round := range 20 {
				for way, count := range lookInside {
					for range 3 - round%3 {
						send()
						sent++
					}
					if got := count(c); got != sent {
						t.Fatalf("%s shows %d of %d records", way, got, sent)
					}
				}
			}
		})
	}
}

func TestLookingInsideDoesNotWaitForHeldRequests(t *testing.T) {
	t.Parallel()
	for name, hold := range map[string]func(c *minikafka.Cluster){
		"a pause":     func(c *minikafka.Cluster) { c.Broker(0).Pause() },
		"a slow disk": func(c *minikafka.Cluster) { c.Broker(0).Disk(minikafka.Disk{SlowWrites: time.Minute}) },
		"a delay": func(c *minikafka.Cluster) {
			c.Fault(minikafka.Fault{APIs: []string{"Produce"}, DelayRequest: time.Minute})
		},
		"a function that looks inside": func(c *minikafka.Cluster) {
			leads := func(kmsg.Request) bool { return c.Partition("orders", 0).Leader == 0 }
			c.Fault(minikafka.Fault{APIs: []string{"Produce"}, Effect: minikafka.Observe, Match: leads})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c, send := startWithoutAcks(t, nil)
				hold(c)
				send()
				send()
				began := time.Now()
				c.Partition("orders", 0)
				if waited := time.Since(began); waited > 100*time.Millisecond {
					t.Errorf("Partition has waited for %v", waited)
				}
			})
		})
	}
}

// slowProduceLog makes each Produce request take 5 ms, in a way that the broker does not know as a fault.
type slowProduceLog struct{ slog.Handler }

func (slowProduceLog) Enabled(context.Context, slog.Level) bool { return true }
func (l slowProduceLog) WithAttrs([]slog.Attr) slog.Handler     { return l }

func (slowProduceLog) Handle(_ context.Context, r slog.Record) error {
	for a := range r.Attrs {
		if a.Value.String() == "Produce" {
			time.Sleep(5 * time.Millisecond)
		}
	}
	return nil
}

func TestEmptyTopicWaitsOnceForABusyProducer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, send := startWithoutAcks(t, nil, minikafka.Topic("other", 30), minikafka.Logger(slog.New(slowProduceLog{slog.DiscardHandler})))
		send()
		send()
		var done atomic.Bool
		var producer sync.WaitGroup
		producer.Go(func() {
			for !done.Load() {
				send()
				time.Sleep(5 * time.Millisecond)
			}
		})
		defer producer.Wait()
		defer done.Store(true)
		began := time.Now()
		c.EmptyTopic("other")
		if waited := time.Since(began); waited < 10*time.Millisecond || waited > 50*time.Millisecond {
			t.Errorf("EmptyTopic has waited for %v", waited)
		}
	})
}
