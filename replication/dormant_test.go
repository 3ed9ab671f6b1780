package replication_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/replication/fabric"
)

// inBubble runs f with three brokers in virtual time, where a test can wait until nothing happens.
func inBubble(t *testing.T, f func(*testing.T, *cluster), options ...option) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, 1, options...)
		synctest.Wait()
		f(t, c)
	})
}

func (c *cluster) wantISR(leader int32, want string) {
	c.t.Helper()
	synctest.Wait()
	if got := fmt.Sprint(c.replica(leader).State().ISR); got != want {
		c.t.Fatalf("the ISR is %s, want %s\n%s", got, want, c)
	}
}

func (c *cluster) wantEverywhere(want string) {
	c.t.Helper()
	synctest.Wait()
	for _, id := range c.ids() {
		if got := c.contents(id); got != want {
			c.t.Fatalf("broker %d holds %q, want %q\n%s", id, got, want, c)
		}
	}
}

func TestUnusedPartitionStoresNothing(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		c.elect(1, 1, 2)
		c.wantISR(1, "[0 1 2]")
		for id := range int32(3) {
			c.end(id, (*log.DB).Close)
			c.start(id)
			if stored := c.brokers[id].db.Partitions(); len(stored) > 0 {
				t.Errorf("broker %d has stored %v", id, stored)
			}
		}
	})
}

func TestUnusedPartitionHasItsEpochs(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		c.elect(1, 0, 1, 2)
		for epoch, want := range map[int32]log.EpochStart{0: {}, 1: {Epoch: 1}, 2: {Epoch: -1, Offset: -1}} {
			if got, err := c.replica(1).EpochEnd(1, epoch); got != want || err != nil {
				t.Errorf("the end of epoch %d is %v, %v; want %v", epoch, got, err, want)
			}
		}
		got, err := c.replica(1).Read(replication.ReadRequest{Offset: 5, LeaderEpoch: 1})
		if err != nil || got.Diverging == nil || *got.Diverging != (log.EpochStart{}) {
			t.Errorf("a reader of lost records gets %+v, %v", got, err)
		}
	})
}

func TestISROfUnusedPartitionNeedsContact(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*cluster) (repair func()){
		"held": func(c *cluster) func() { return c.holds.Hold(c.id) },
		"cut": func(c *cluster) func() {
			c.fabric.Split([]fabric.Node{fabric.Broker(1)}, []fabric.Node{fabric.Broker(0), fabric.Broker(2)})
			return c.fabric.Heal
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inBubble(t, func(_ *testing.T, c *cluster) {
				repair := fault(c)
				c.elect(1, 1, 2)
				time.Sleep(2 * c.timing.LagTime)
				c.wantISR(1, "[1]")
				repair()
				c.wantISR(1, "[0 1 2]")
			})
		})
	}
}

// fencedBroker is metadata in which a broker is fenced, and keeps its broker epoch.
type fencedBroker struct {
	*cluster
	broker int32
}

func (f fencedBroker) Member(id int32) (int64, bool) {
	epoch, eligible := f.cluster.Member(id)
	return epoch, eligible && id != f.broker
}

func TestProbes(t *testing.T) {
	// create gives broker 0 a new partition, of which its followers never hear.
	create := func(c *cluster) {
		c.brokers[0].manager.Call = c.brokers[0].port // Only a port knows whether the network has faults.
		c.id.Partition++
		c.state.ID = c.id
		c.publishTo(0)
	}
	// probe begins an epoch, and holds back the response of broker 1 to its probe.
	probe := func(c *cluster) (deliver func()) { return c.withhold(func() { c.elect(0, 0, 1, 2) }) }
	rules(t, map[string]func(c *cluster){
		"the followers of a new partition need no probe in a network without faults": func(c *cluster) {
			create(c)
			c.cutOff(2)
			time.Sleep(2 * c.timing.LagTime)
			c.wantISR(0, "[0 1 2]")
		},
		"a follower that is cut off from the start leaves the ISR of a new partition": func(c *cluster) {
			c.cutOff(2)
			create(c)
			time.Sleep(2 * c.timing.LagTime)
			c.wantISR(0, "[0 1]")
		},
		"a follower that was fenced when the partition was created must respond before it joins the ISR": func(c *cluster) {
			c.brokers[0].manager.Call = c.brokers[0].port
			c.id.Partition++
			c.state.ID, c.state.ISR = c.id, []int32{0, 1}
			c.brokers[0].manager.Apply([]replication.Assignment{c.state}, nil, fencedBroker{c, 2})
			c.brokers[0].manager.Apply(nil, nil, c)
			c.wantISR(0, "[0 1]")
			c.publishTo(2)
			c.wantISR(0, "[0 1 2]")
		},
		"a fenced follower is probed too, and removes its lost records": func(c *cluster) {
			release := c.holds.Hold(c.id)
			c.send("lost")
			c.fence(0)
			c.elect(1, 1, 2)
			release()
			c.wantEverywhere("")
		},
		"a follower with a new broker epoch is probed again": func(c *cluster) {
			unfence := c.fence(2)
			c.elect(0, 0, 1)
			c.wantISR(0, "[0 1]")
			c.brokers[2].epoch.Store(9)
			unfence()
			c.wantISR(0, "[0 1 2]")
		},
		"a follower that restarts without records needs no probe to stay in the ISR": func(c *cluster) {
			c.holds.Hold(c.id)
			c.restart(1, c.crash)
			time.Sleep(2 * c.timing.LagTime)
			c.wantISR(0, "[0 1 2]")
		},
		"a probe that was answered before a restart is repeated with the next metadata": func(c *cluster) {
			deliver := c.withhold(func() { c.elect(0, 0, 2) })
			c.restart(1, c.crash)
			deliver()
			c.wantISR(0, "[0 2]")
			c.publish()
			c.wantISR(0, "[0 1 2]")
		},
		"a late response does not undo what the follower has copied since": func(c *cluster) {
			deliver := probe(c)
			c.cutOff(2)
			p := c.send("a")
			deliver()
			synctest.Wait()
			c.fabric.Heal()
			c.wantResult(p, 0, nil)
		},
		"a response from before a restart keeps no follower in the ISR": func(c *cluster) {
			deliver := probe(c)
			c.cutOff(1)
			c.restart(1, c.crash)
			deliver()
			time.Sleep(2 * c.timing.LagTime)
			c.wantISR(0, "[0 2]")
		},
	})
}

// Kafka writes files for new replicas and leaders, so a bad disk shows before the first record.
func TestUnusedPartitionTouchesTheDisk(t *testing.T) {
	writers := func(c *cluster, step func()) (wrote [3]bool) {
		c.change(func(*replication.Assignment) {
			c.disk = func(broker int32) error { wrote[broker] = true; return nil }
		})
		step()
		synctest.Wait()
		c.change(func(*replication.Assignment) { c.disk = nil })
		return wrote
	}
	rules(t, map[string]func(c *cluster){
		"each new replica writes": func(c *cluster) {
			c.state.ID.Partition++
			c.want("which brokers write", writers(c, c.publish), "[true true true]")
		},
		"a new replica also writes if the metadata has other partitions": func(c *cluster) {
			added := c.state
			added.ID.Partition++
			apply := func() { c.brokers[1].manager.Apply([]replication.Assignment{added, c.state}, nil, c) }
			c.want("which brokers write", writers(c, apply), "[false true false]")
		},
		"a follower that restarts with its records does not write": func(c *cluster) {
			c.send("a")
			c.crash(1)
			c.start(1)
			c.want("which brokers write", writers(c, c.publish), "[false false false]")
		},
		"only the leader writes in a new epoch": func(c *cluster) {
			c.want("which brokers write", writers(c, func() { c.elect(1, 0, 1, 2) }), "[false true false]")
		},
		"no replica writes for other metadata": func(c *cluster) {
			c.want("which brokers write", writers(c, c.publish), "[false false false]")
		},
	})
}

func TestLostFirstRecordIsRemovedWithoutASecond(t *testing.T) {
	t.Parallel()
	inBubble(t, func(_ *testing.T, c *cluster) {
		release := c.holds.Hold(c.id)
		c.must(0, 1, "lost")
		c.crash(0)
		release()
		c.elect(1, 1, 2)
		c.start(0)
		c.publish()
		c.wantISR(1, "[0 1 2]")
		c.wantEverywhere("")
	})
}

func TestFirstRecordIsBeingCopiedDuringAFailover(t *testing.T) {
	t.Parallel()
	inBubble(t, func(_ *testing.T, c *cluster) {
		written := make(chan struct{})
		c.change(func(*replication.Assignment) {
			c.disk = func(broker int32) error {
				if broker == 2 {
					<-written
				}
				return nil
			}
		})
		c.fabric.Cut(fabric.Broker(0), fabric.Broker(1))
		c.must(0, 1, "lost")
		synctest.Wait()
		c.crash(0)
		c.elect(1, 1, 2)
		synctest.Wait() // broker 2 has answered the new leader, with a log that is still empty
		close(written)
		c.wantEverywhere("")
		c.waitSame()
	})
}

func TestFirstRecordWaitsForTheISR(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		c.fabric.Cut(fabric.Broker(0), fabric.Broker(2))
		c.must(0, 1, "first")
		synctest.Wait()
		if s := c.replica(0).State(); s.HighWatermark != 0 {
			t.Fatalf("committed without broker 2: %+v", s)
		}
		c.crash(0)
		c.elect(1, 1, 2)
		c.wantEverywhere("0:0:first")
	})
}

// TestRandomFaultsAroundFirstRecord is many short runs of TestRandomFaults.
func TestRandomFaultsAroundFirstRecord(t *testing.T) {
	t.Parallel()
	rng := seed.Rand(t)
	for range seed.Sample(30) {
		inBubble(t, func(t *testing.T, c *cluster) {
			f := &faults{cluster: c, rng: rng, acked: map[string]int64{}}
			steps := []func(){f.crashOne, f.startOne, f.hold, f.electAny, f.cut, f.fabric.Heal, synctest.Wait}
			for i := range 12 {
				if i == 6 {
					f.write(i)
				}
				steps[rng.IntN(len(steps))]()
			}
			f.heal()
			held := f.contents(f.state.Leader)
			if f.wantEverywhere(held); len(f.acked) > 0 && held == "" {
				t.Errorf("lost the first record, which was acknowledged with acks=all\n%s", c)
			}
		})
	}
}
