package mini_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
)

func TestCallsAfterACrash(t *testing.T) {
	t.Parallel()
	for name, call := range map[string]func(t *testing.T, c *minikafka.Cluster, crashed int32){
		"Leader": func(_ *testing.T, c *minikafka.Cluster, _ int32) {
			c.Leader("orders", 0).Produce("orders", 0, minikafka.Values("a book")...)
		},
		"Partition": func(t *testing.T, c *minikafka.Cluster, crashed int32) {
			if p := c.Partition("orders", 0); slices.Contains(p.ISR, crashed) || !p.Log(p.Leader).Leading {
				t.Fatalf("after the crash of broker %d, the partition is %+v", crashed, p)
			}
		},
		"CreateTopic": func(_ *testing.T, c *minikafka.Cluster, _ int32) {
			topic := fmt.Sprint("bills-", len(c.Topics()))
			c.CreateTopic(topic, 2, minikafka.ReplicationFactor(1))
			c.Leader(topic, 0)
			c.Leader(topic, 1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Controllers(3), minikafka.Topic("orders", 1), minikafka.InMemory())
				for range 5 {
					leader := c.Leader("orders", 0)
					leader.Crash()
					call(t, c, leader.ID())
					leader.Restart()
					c.WaitHealthy()
				}
			})
		})
	}
}

func TestCrashDoesNotWaitForAFault(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(c *minikafka.Cluster){
		"none":                func(*minikafka.Cluster) {},
		"paused controller":   func(c *minikafka.Cluster) { c.Controller().Pause() },
		"crashed controller":  func(c *minikafka.Cluster) { c.Controller().Crash() },
		"isolated controller": func(c *minikafka.Cluster) { c.Split(c.Controller()) },
		"paused successor":    func(c *minikafka.Cluster) { c.Broker(1).Pause() },
		"slow successor":      func(c *minikafka.Cluster) { c.Delay(c.Controller(), c.Broker(1), time.Second, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Controllers(3), minikafka.InMemory(),
					minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1)))
				fault(c)
				began := time.Now()
				c.Broker(0).Crash()
				c.Partition("orders", 0)
				if waited := time.Since(began); waited > 0 {
					t.Errorf("%v of virtual time have passed", waited)
				}
			})
		})
	}
}

// The other partitions keep the leader busy, so that it would often be late.
func TestBrokersKnowOfACrash(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1), minikafka.Topic("others", 100))
		for range 10 {
			follower := c.Followers("orders", 0)[0]
			follower.Crash()
			response, err := engine.Of(c.Unchecked()).Ask(t.Context(), 0, kmsg.NewPtrMetadataRequest())
			if err != nil {
				t.Fatal(err)
			}
			if brokers := response.(*kmsg.MetadataResponse).Brokers; len(brokers) != 2 {
				t.Fatalf("after the crash of %v, the leader names the brokers %v", follower, brokers)
			}
			follower.Restart()
			c.WaitHealthy()
		}
	})
}

func TestWaitLeaderNamesTheOnlyReplica(t *testing.T) {
	t.Parallel()
	for replicas, want := range map[int]string{1: "broker 0 is crashed, and it has the partition's only replica", 2: "Only an in-sync replica can lead"} {
		synctest.Test(t, func(t *testing.T) {
			c := minikafka.Start(t, minikafka.Brokers(replicas), minikafka.Topic("orders", 1))
			for _, broker := range c.Brokers() {
				broker.Crash()
			}
			if _, err := c.Unchecked().WaitLeader("orders", 0); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("want %q in: %v", want, err)
			}
		})
	}
}
