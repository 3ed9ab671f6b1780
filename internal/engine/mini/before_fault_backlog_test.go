package mini_test

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// startSlowBacklog returns a broker that needs 5 ms for each of the requests that have reached it.
func startSlowBacklog(t *testing.T, requests int, opts ...minikafka.Option) *minikafka.Cluster {
	c, client := startBacklog(t, append(opts, minikafka.Logger(slog.New(slowProduceLog{slog.DiscardHandler})))...)
	for i := range requests {
		sendCopies(t, client, withoutAcks("orders", 1+i), 1)
	}
	return c
}

func TestFaultBehindABacklogWaitsAtMostTheWaitTimeout(t *testing.T) {
	t.Parallel()
	const limit = 500 * time.Millisecond
	for name, tc := range map[string]struct {
		requests int
		fault    func(cluster.Node) error
		loses    bool
	}{
		"a crash after a short backlog":   {50, cluster.Node.Crash, false},
		"a crash behind a long backlog":   {300, cluster.Node.Crash, true},
		"a reset after a short backlog":   {50, cluster.Node.CloseClientConnections, false},
		"a reset behind a long backlog":   {300, cluster.Node.CloseClientConnections, true},
		"a pause, and then a quick crash": {300, func(n cluster.Node) error { return errors.Join(n.Pause(), n.Crash()) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := startSlowBacklog(t, tc.requests, minikafka.WaitTimeout(limit))
				c.Accept("lost")
				broker := c.Unchecked().Brokers()[0]
				began := time.Now()
				if err := tc.fault(broker); err != nil || time.Since(began) > limit+limit/10 {
					t.Fatalf("the fault took %v: %v", time.Since(began), err)
				}
				if err := engine.Revive(broker); err != nil {
					t.Fatal(err)
				}
				report := c.Audit()
				text := strings.Join(strings.Fields(strings.Join(report.Paragraphs(), " ")), " ")
				isNamed := strings.Contains(text, "WaitTimeout of 500ms, and brokers still have a backlog") && strings.Contains(text, "raise WaitTimeout")
				if (report.Count(audit.Lost) > 0) != tc.loses || isNamed != tc.loses {
					t.Errorf("the audit says:\n%s", report)
				}
			})
		})
	}
}

func TestFaultDrainsAFloodOnlyOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, client := startBacklog(t, minikafka.Brokers(3), minikafka.Topic("payments", 1, minikafka.Replicas(0, 0, 1, 2)),
			minikafka.Logger(slog.New(slowProduceLog{slog.DiscardHandler})))
		c.Accept("lost")
		c.HoldReplication("payments", 0) // So the leader has records above its high watermark.
		q := withoutAcks("payments", 1)
		sendCopies(t, client, q, 100)
		time.AfterFunc(100*time.Millisecond, func() { sendCopies(t, client, q, 200) })
		began := time.Now()
		c.Broker(0).Pause()
		if took := time.Since(began); took < 500*time.Millisecond || took > 600*time.Millisecond {
			t.Errorf("the pause took %v behind a backlog of 500ms", took)
		}
		c.Broker(0).Crash()
	})
}

func TestLaterLossDoesNotNameABacklog(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := startSlowBacklog(t, 200, minikafka.WaitTimeout(500*time.Millisecond))
		c.Accept("lost")
		c.Broker(0).Disk(minikafka.Disk{})
		time.Sleep(time.Hour)
		c.Broker(0).PowerOff()
		c.Broker(0).Restart()
		if report := c.Audit(); report.Count(audit.Lost) == 0 || strings.Contains(fmt.Sprint(report.Paragraphs()), "backlog") {
			t.Errorf("the audit says:\n%s", report)
		}
	})
}

func TestFaultsOfTheAbruptViewDoNotWait(t *testing.T) {
	t.Parallel()
	onNode := func(find func(cluster.Cluster) (cluster.Node, error)) func(cluster.Cluster) error {
		return func(c cluster.Cluster) error {
			n, err := find(c)
			if err != nil {
				return err
			}
			return errors.Join(n.Pause(), n.Resume())
		}
	}
	for name, fault := range map[string]func(cluster.Cluster) error{
		"Crash":                  func(c cluster.Cluster) error { return c.Brokers()[0].Crash() },
		"CloseClientConnections": func(c cluster.Cluster) error { return c.Brokers()[0].CloseClientConnections() },
		"Disk":                   func(c cluster.Cluster) error { return c.Brokers()[0].Disk(cluster.Disk{}) },
		"Cut":                    func(c cluster.Cluster) error { return c.Cut(c.Controllers()[0], c.Brokers()[0]) },
		"Broker":                 onNode(func(c cluster.Cluster) (cluster.Node, error) { return c.Broker(0) }),
		"Leader":                 onNode(func(c cluster.Cluster) (cluster.Node, error) { return c.Leader("orders", 0) }),
		"WaitLeader":             onNode(func(c cluster.Cluster) (cluster.Node, error) { return c.WaitLeader("orders", 0) }),
		"Coordinator":            onNode(func(c cluster.Cluster) (cluster.Node, error) { return c.Coordinator("readers") }),
		"Controller":             onNode(cluster.Cluster.Controller),
		"AddBroker":              onNode(cluster.Cluster.AddBroker),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := startSlowBacklog(t, 300)
				c.Accept("lost")
				began := time.Now()
				if err := fault(engine.Abrupt(c.Unchecked())); err != nil || time.Since(began) > time.Second {
					t.Errorf("the fault took %v behind a backlog of 1.5s: %v", time.Since(began), err)
				}
				for _, n := range c.Unchecked().Brokers() {
					if n == engine.Abrupt(c.Unchecked()).Brokers()[n.ID()] {
						t.Errorf("%v is abrupt in the usual view", n)
					}
				}
				time.Sleep(2 * time.Second) // The slow log must not sleep while the cluster closes.
			})
		})
	}
}
