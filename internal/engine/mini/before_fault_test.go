package mini_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/faketest"
	"github.com/minikafka/minikafka/server/cluster"
)

var threeReplicas = []minikafka.Option{minikafka.Brokers(3), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1, 2))}

// sendOnce sends a record in a bubble, and returns as soon as its acks allow.
func sendOnce(t *testing.T, c minikafka.UncheckedCluster, acks kgo.Acks) {
	t.Helper()
	producer, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext), kgo.RequiredAcks(acks), kgo.DisableIdempotentWrite())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(producer.Close)
	if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("a book")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// The methods of a test's cluster call those of New and Unchecked.
func TestFaultByHandFollowsReplication(t *testing.T) {
	t.Parallel()
	type faultOfLeader = func(c minikafka.UncheckedCluster, leader cluster.Node) error
	onNode := func(stop func(cluster.Node) error) faultOfLeader {
		return func(_ minikafka.UncheckedCluster, leader cluster.Node) error { return stop(leader) }
	}
	for name, fault := range map[string]faultOfLeader{
		"Crash": onNode(cluster.Node.Crash), "PowerOff": onNode(cluster.Node.PowerOff),
		"Shutdown": onNode(cluster.Node.Shutdown), "Pause": onNode(cluster.Node.Pause),
		"CloseClientConnections": onNode(cluster.Node.CloseClientConnections),
		"Split":                  func(c minikafka.UncheckedCluster, leader cluster.Node) error { return c.Split(leader) },
		"Cut":                    func(c minikafka.UncheckedCluster, leader cluster.Node) error { return c.Cut(leader, c.Brokers()[1]) },
		"Disk": func(c minikafka.UncheckedCluster, _ cluster.Node) error {
			return c.Brokers()[1].Disk(minikafka.Disk{SlowWrites: time.Minute})
		},
		"HoldReplication": func(c minikafka.UncheckedCluster, _ cluster.Node) error {
			_, err := c.HoldReplication("orders", 0)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for i := range 10 {
				synctest.Test(t, func(t *testing.T) {
					c := minikafka.Start(t, threeReplicas...)
					sendOnce(t, c.Unchecked(), []kgo.Acks{kgo.LeaderAck(), kgo.NoAck()}[i%2])
					if err := fault(c.Unchecked(), c.Unchecked().Brokers()[0]); err != nil {
						t.Fatal(err)
					}
					if copied := c.Broker(1).Records("orders", 0); len(copied) != 1 {
						t.Errorf("the follower has %v", copied)
					}
				})
			}
		})
	}
}

func TestFaultByHandAwaitsOnlyFreeFollowers(t *testing.T) {
	t.Parallel()
	for range 10 {
		synctest.Test(t, func(t *testing.T) {
			c := minikafka.Start(t, threeReplicas...)
			c.Accept("lost")
			c.Delay(c.Broker(0), c.Broker(1), time.Minute, 0)
			sendOnce(t, c.Unchecked(), kgo.LeaderAck())
			begin := time.Now()
			c.Broker(0).Pause()
			if took := time.Since(begin); took > time.Second {
				t.Errorf("the pause took %v", took)
			}
			if slow, free := c.Broker(1).Records("orders", 0), c.Broker(2).Records("orders", 0); len(slow) != 0 || len(free) != 1 {
				t.Errorf("the delayed follower has %v, and the other one %v", slow, free)
			}
		})
	}
}

func TestEndAwaitsOnlyElectionsThatMatter(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		option minikafka.Option
		before func(*minikafka.Cluster)
		waits  bool
		fails  string
	}{
		"all have the record": {},
		"a loss is accepted":  {before: func(c *minikafka.Cluster) { c.Accept("lost", "duplicated") }},
		"there is no audit":   {option: func(o *minikafka.Options) { o.NoAudit = true }},
		"the next leader lags": {
			before: func(c *minikafka.Cluster) { c.Cut(c.Broker(0), c.Broker(1)) }, waits: true, fails: "a book",
		},
		"a promise":     {before: func(c *minikafka.Cluster) { c.Sent("orders", "a pen", nil) }, waits: true, fails: "a pen"},
		"RequireNoLoss": {option: minikafka.RequireNoLoss(), waits: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				user := &faketest.T{}
				c := minikafka.Start(user, append([]minikafka.Option{minikafka.KafkaTimings(), tc.option}, threeReplicas...)...)
				if tc.before != nil {
					tc.before(c)
				}
				sendOnce(t, c.Unchecked(), kgo.LeaderAck())
				c.Broker(0).Crash()
				begin := time.Now()
				user.End()
				took := time.Since(begin)
				if (took > time.Second) != tc.waits || !strings.Contains(user.Failure, tc.fails) || (user.Failure == "") != (tc.fails == "") {
					t.Errorf("the end took %v, and the failure is %q", took, user.Failure)
				}
			})
		})
	}
}
