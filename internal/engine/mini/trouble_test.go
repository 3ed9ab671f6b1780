package mini_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/seed"
)

// settled is how much virtual time a cluster gets to notice a change.
const settled = 30 * time.Second

// After any crashes and restarts, the nodes that the advice names bring a leader back, with all acknowledged records.
func TestAdviceForAPartitionWithoutALeaderWorks(t *testing.T) {
	t.Parallel()
	for _, s := range seed.Several(t, 24) {
		for minISR := 1; minISR <= 3; minISR++ {
			t.Run(fmt.Sprintf("MINIKAFKA_SEED=%d,min.insync.replicas=%d", s, minISR), func(t *testing.T) {
				t.Parallel()
				for choice, choices := 0, 1; choice < choices; choice++ {
					synctest.Test(t, func(t *testing.T) { choices = followAdvice(t, rand.New(rand.NewPCG(s, 0)), minISR, choice) })
				}
			})
		}
	}
}

// followAdvice takes a partition's leader away, and restarts one of the sets of brokers that the advice offers. It returns their number.
func followAdvice(t *testing.T, random *rand.Rand, minISR, choice int) int {
	t.Helper()
	options := []minikafka.Option{minikafka.Brokers(3), minikafka.Topic("orders", 1), minikafka.Config("min.insync.replicas", strconv.Itoa(minISR))}
	if random.IntN(4) == 0 {
		options = append(options, minikafka.KafkaVersion("3.9")) // It has no ELR.
	}
	c := minikafka.Start(t, options...)
	acknowledged := loseLeader(t, c, random)

	trouble := c.Partition("orders", 0).Trouble
	_, advice, _ := strings.Cut(trouble, "bring back ")
	advice, _, _ = strings.Cut(advice, ", or elect")
	sets := strings.Split(advice, " or ")
	var nodes []*minikafka.Node
	for _, name := range regexp.MustCompile(`controller|\d`).FindAllString(sets[choice%len(sets)], -1) {
		if id, err := strconv.Atoi(name); err == nil {
			nodes = append(nodes, c.Broker(int32(id)))
		} else {
			nodes = append(nodes, c.Controllers()[0])
		}
	}
	t.Log(trouble)
	random.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	for _, n := range nodes {
		n.Restart()
	}
	time.Sleep(settled)
	var stored []string
	for _, r := range c.WaitLeader("orders", 0).Records("orders", 0) {
		stored = append(stored, string(r.Value))
	}
	if !slices.Equal(stored, acknowledged) {
		t.Errorf("the leader has %q instead of %q", stored, acknowledged)
	}
	return len(sets)
}

// loseLeader stops and restarts nodes at random, until the partition has no running leader. It returns the values that acks=all has acknowledged.
func loseLeader(t *testing.T, c *minikafka.Cluster, random *rand.Rand) (acknowledged []string) {
	t.Helper()
	nodes, least := c.Brokers(), random.IntN(12)
	controller := c.Controllers()[0]
	if random.IntN(3) == 0 {
		nodes = append(nodes, controller)
	}
	for step := 0; ; step++ {
		p := c.Partition("orders", 0)
		if p.HighWatermark < 0 && step >= least {
			return acknowledged
		}
		isDown := func(id int32) bool { return p.Log(id).LogEnd < 0 }
		if p.HighWatermark >= 0 && len(p.ISR) >= p.MinISR && !slices.ContainsFunc(p.ISR, isDown) {
			acknowledged = append(acknowledged, strconv.Itoa(step))
			c.Produce("orders", 0, minikafka.Record{Value: []byte(strconv.Itoa(step))})
		}
		n := nodes[random.IntN(len(nodes))]
		switch {
		case n.State() != minikafka.Running:
			n.Restart()
		case random.IntN(4) == 0 && controller.State() == minikafka.Running:
			n.Shutdown()
		default:
			n.Crash()
		}
		t.Log(n, "is", n.State())
		time.Sleep(settled)
	}
}

func TestUncleanElectionWaitsForAHealedReplica(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1)), minikafka.KafkaTimings())
		c.Split(c.Broker(1))
		c.WaitISR("orders", 0, 0)
		c.Broker(0).Crash()
		time.Sleep(settled)
		c.Heal()
		if leader := c.Elect("orders", 0, true); leader.ID() != 1 {
			t.Errorf("%v leads", leader)
		}
	})
}

func TestUncleanElectionWaitsForTheEndOfAPause(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 2)))
		c.Broker(2).Pause()
		time.Sleep(settled)
		c.Broker(0).Crash()
		c.Broker(2).Resume()
		if leader := c.Elect("orders", 0, true); leader.ID() != 2 {
			t.Errorf("%v leads", leader)
		}
	})
}

func TestUncleanElectionDoesNotWaitForTheEndOfAFault(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 2)))
		c.Delay(c.Broker(2), c.Controllers()[0], time.Hour, 0)
		time.Sleep(settled)
		c.Broker(0).Crash()
		began := time.Now()
		if _, err := c.Unchecked().Elect("orders", 0, true); err == nil || time.Since(began) > time.Second {
			t.Errorf("after %v, the election has the error %v", time.Since(began), err)
		}
	})
}

func TestAdviceForAnIsolatedControllerNamesItsLinks(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
		c.Split(c.Controllers()[0])
		time.Sleep(settled)
		if trouble := c.Partition("orders", 0).Trouble; !strings.Contains(trouble, ": heal the links between the controller and broker ") {
			t.Errorf("the trouble is %q", trouble)
		}
		c.Heal()
		c.WaitLeader("orders", 0)
	})
}
