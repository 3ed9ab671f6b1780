package mini_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
)

// TestReopenKeepsWhatWasLast closes clusters in which broker 0 has records, and broker 1 has none.
func TestReopenKeepsWhatWasLast(t *testing.T) {
	t.Parallel()
	replaced := func(c *minikafka.Cluster) {
		release := c.HoldReplication("orders", 0)
		c.Broker(0).Produce("orders", 0, minikafka.Values("acks=1")...)
		c.Broker(0).Crash()
		c.WaitLeader("orders", 0)
		release()
	}
	for name, row := range map[string]struct {
		happens func(c *minikafka.Cluster)
		want    []string
	}{
		"an empty leader has followed": {happens: replaced},
		"the empty leader has stopped too": {happens: func(c *minikafka.Cluster) {
			replaced(c)
			c.Broker(2).Shutdown()
			c.Broker(1).Crash()
		}},
		"the empty leader was elected uncleanly": {happens: func(c *minikafka.Cluster) {
			c.Broker(2).Shutdown()
			replaced(c)
			c.Broker(1).Crash()
			c.Broker(2).Restart()
			c.Wait("no leader", func() bool { return c.Partition("orders", 0).Leader < 0 })
			c.Elect("orders", 0, true)
		}},
		"the last leader has lost power": {want: []string{"acks=all"}, happens: func(c *minikafka.Cluster) {
			c.Broker(2).Shutdown()
			c.Produce("orders", 0, minikafka.Values("acks=all")...)
			c.Broker(0).Shutdown()
			c.WaitLeader("orders", 0).PowerOff()
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				options := []minikafka.Option{
					minikafka.Brokers(3), minikafka.DataDir(t.TempDir()), minikafka.Config("min.insync.replicas", "2"),
					minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1, 2)),
				}
				c := minikafka.Start(t, options...)
				row.happens(c)
				c.Close()
				c = minikafka.Start(t, options...)
				c.Produce("orders", 0, minikafka.Values("next")...)
				want := append(slices.Clone(row.want), "next")
				for _, b := range c.Brokers() {
					c.WaitHealthy()
					c.MoveLeader("orders", 0, b.ID())
					if got := minikafka.Strings(c.Records("orders")); !slices.Equal(got, want) {
						t.Errorf("%v has %q, want %q", b, got, want)
					}
				}
			})
		})
	}
}

func TestReopenSpreadsTheLeaders(t *testing.T) {
	t.Parallel()
	for name, happens := range map[string]func(*minikafka.Cluster){
		"after a shutdown": func(c *minikafka.Cluster) { c.Produce("orders", 0, minikafka.Values("a book")...) },
		"after a crash": func(c *minikafka.Cluster) {
			for _, b := range c.Brokers() {
				b.Crash()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				options := []minikafka.Option{minikafka.Brokers(3), minikafka.DataDir(t.TempDir()), minikafka.Topic("orders", 6)}
				c := minikafka.Start(t, options...)
				happens(c)
				c.Close()
				c = minikafka.Start(t, options...)
				for _, p := range c.Status().Partitions {
					if p.Leader != p.Replicas[0] {
						t.Errorf("broker %d leads partition %d, whose replicas are %v", p.Leader, p.Partition, p.Replicas)
					}
				}
				events, _ := engine.Of(c.Unchecked()).Ledger.EventsSince(0)
				for _, e := range events {
					if strings.Contains(e.Text, "not in sync") {
						t.Errorf("the start looks like an unclean election: %v", e)
					}
				}
			})
		})
	}
}

// Only the first leader after a start may do without an entry in its term. Otherwise the next start would prefer the
// longer log of its predecessor.
func TestReopenKeepsWhatAFailoverHasGivenUp(t *testing.T) {
	t.Parallel()
	for name, restarts := range map[string]bool{"the successor has followed": false, "the successor has restarted": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				opts := []minikafka.Option{
					minikafka.Brokers(2), minikafka.DataDir(t.TempDir()), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1)),
					minikafka.Config("min.insync.replicas", "2"),
				}
				c := minikafka.Start(t, opts...)
				c.Produce("orders", 0, minikafka.Values("kept")...)
				c.Close()

				c = minikafka.Start(t, opts...)
				c.WaitHealthy()
				if restarts {
					c.Broker(1).Shutdown()
				}
				release := c.HoldReplication("orders", 0)
				c.Broker(0).Produce("orders", 0, minikafka.Values("given up")...)
				c.Broker(0).Crash()
				release()
				if restarts {
					c.Broker(1).Restart()
				}
				c.WaitLeader("orders", 0)
				c.Close()

				c = minikafka.Start(t, opts...)
				c.WaitHealthy()
				if got := minikafka.Strings(c.Records("orders")); !slices.Equal(got, []string{"kept"}) {
					t.Errorf("the records are %q", got)
				}
			})
		})
	}
}
