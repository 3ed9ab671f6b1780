package election_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/replication/fabric"
)

// TestSlowControllersKeepTheirLeader lets each write of a controller take longer than all timeouts.
func TestSlowControllersKeepTheirLeader(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		timing := fast()
		timing.ForwardTimeout = time.Second
		c := newCluster(t, timing, 1, 2, 3)
		var slow bool
		c.commits = &boltfile.Commits{Done: func(uint64, error) {
			if slow {
				time.Sleep(2 * time.Second)
			}
		}}
		defer c.run().stop()
		c.startBrokers(1, 2)
		synctest.Wait()
		before := c.brokers[1].Image()
		slow = true
		for i := range 5 {
			c.createTopic(c.brokers[1], fmt.Sprint("topic-", i), 1, 2, nil)
		}
		after := c.brokers[1].Image()
		if after.Term != before.Term || after.Brokers[1].Fenced || after.Brokers[2].Fenced {
			t.Errorf("term %d, then %d: %s", before.Term, after.Term, describe(after))
		}
	})
}

// TestCutOffFollowerDoesNotDisturb checks what raft's pre-vote would ensure.
func TestCutOffFollowerDoesNotDisturb(t *testing.T) {
	t.Parallel()
	for name, from := range map[string][]fabric.Node{
		"from the leader": {fabric.Controller(1)},
		"from all":        {fabric.Controller(1), fabric.Controller(2)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, fast(), 1, 2, 3).run()
				defer c.stop()
				c.startBrokers(1)
				term := c.brokers[1].Image().Term
				c.fabric.Split([]fabric.Node{fabric.Controller(3)}, from)
				time.Sleep(10 * time.Second)
				c.fabric.Heal()
				time.Sleep(10 * time.Second)
				if now := c.brokers[1].Image().Term; now != term || !c.controllers[1].Active() {
					t.Errorf("term %d, then %d", term, now)
				}
			})
		})
	}
}

// TestMajorityElectsSoon splits five controllers again and again.
func TestMajorityElectsSoon(t *testing.T) {
	t.Parallel()
	for _, n := range seed.Several(t, 2) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(n, 0))
			c := newCluster(t, fast(), 1, 2, 3, 4, 5).run()
			defer c.stop()
			for range 10 {
				var nodes []fabric.Node
				for _, i := range random.Perm(5) {
					nodes = append(nodes, fabric.Controller(c.peers[i]))
				}
				minority := nodes[:random.IntN(3)]
				c.fabric.Heal()
				c.fabric.Split(minority, nodes[len(minority):])
				time.Sleep(15 * c.timing.ElectionTimeout)
				active := slices.DeleteFunc(slices.Clone(nodes), func(n fabric.Node) bool { return !c.controllers[n.ID].Active() })
				if len(active) != 1 || slices.Contains(minority, active[0]) {
					t.Fatalf("MINIKAFKA_SEED=%d: %v are active while %v are cut off", n, active, minority)
				}
			}
		})
	}
}
