package replication_test

import (
	"testing"
	"testing/synctest"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication/fabric"
)

// restartAll shuts all brokers down, and starts them without a leader.
func (c *cluster) restartAll() {
	synctest.Wait()
	for _, id := range c.all {
		if c.brokers[id] != nil {
			c.end(id, (*log.DB).Close)
		}
	}
	for _, id := range c.all {
		c.start(id)
	}
	c.elect(-1, 0)
}

func (c *cluster) wantAllInSync() {
	c.t.Helper()
	c.wait("a full ISR", func() bool { return len(c.replica(0).State().ISR) == len(c.all) })
	c.publish()
}

func TestEqualLogsStartWithoutRaft(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		c.must(0, -1, "a")
		last := c.replica(0).Log().LastIndex()
		for range 2 {
			c.restartAll()
			c.elect(0, 0)
			c.wantAllInSync()
			for _, id := range c.ids() {
				if r := c.replica(id); !r.Resting() || r.Log().LastIndex() != last {
					t.Fatalf("broker %d has run raft\n%s", id, c)
				}
			}
		}
		// Clients may have got these epochs from ListOffsets.
		for asked, want := range map[int32]int32{0: 0, 2: 0, 4: 4, 5: -1} {
			if end, err := c.replica(0).EpochEnd(-1, asked); err != nil || end.Epoch != want || (want >= 0 && end.Offset != 1) {
				t.Errorf("epoch %d ends at %+v, %v", asked, end, err)
			}
		}
		c.must(0, -1, "b")
		c.wantEverywhere("0:0:a 1:4:b")
	})
}

func TestSettledLeaders(t *testing.T) {
	rules(t, map[string]func(c *cluster){
		"a late comparison does not undo what the follower has copied since": func(c *cluster) {
			c.send("a")
			c.restartAll()
			deliver := c.withhold(func() { c.elect(0, 0, 1, 2) })
			c.cutOff(2)
			p := c.send("b")
			deliver()
			synctest.Wait()
			c.fabric.Heal()
			c.wantResult(p, 1, nil)
		},
		"a comparison of an earlier epoch brings no follower into the ISR": func(c *cluster) {
			c.send("a")
			c.restartAll()
			deliver := c.withhold(func() { c.elect(0, 0) })
			c.holds.Hold(c.id)
			c.elect(0, 0)
			deliver()
			c.wantISR(0, "[0]")
		},
		"an epoch without entries has an end, even if all records are deleted": func(c *cluster) {
			c.send("a")
			c.want("the error of the deletion", c.replica(0).RaiseLogStart(1), nil)
			c.restartAll()
			c.elect(0, 0)
			end, err := c.replica(0).EpochEnd(-1, 1)
			c.want("the error", err, nil)
			c.want("the end of epoch 1", end, log.EpochStart{Epoch: 1, Offset: 1})
		},
	})
}

func TestSettledLeaderRepairsLogsThatDiffer(t *testing.T) {
	t.Parallel()
	inBubble(t, func(_ *testing.T, c *cluster) {
		c.must(0, -1, "a")
		c.crash(2) // will lack b
		c.elect(1, 0, 1)
		c.must(1, -1, "b")
		synctest.Wait()
		c.fabric.Cut(fabric.Broker(1), fabric.Broker(0))
		c.must(1, 1, "only on broker 1")
		c.restartAll()
		c.fabric.Heal()
		c.elect(0, 0)
		c.wantAllInSync()
		c.wantEverywhere("0:0:a 1:1:b")
	})
}

// The log of such a leader must count as later than one that an earlier leader has left on a broker that is down.
func TestLeaderThatCommitsOrDiscardsRecordsIsNotSettled(t *testing.T) {
	t.Parallel()
	for _, unclean := range []bool{false, true} {
		inBubble(t, func(t *testing.T, c *cluster) {
			c.must(0, -1, "a")
			if !unclean {
				c.crash(1)
				c.must(0, 1, "not committed")
			}
			c.restartAll()
			c.fabric.Cut(fabric.Broker(0), fabric.Broker(1))
			if unclean {
				c.electUnclean(0)
			} else {
				c.elect(0, 0)
			}
			synctest.Wait()
			if term := c.replica(0).Log().Term(); term != 3 {
				t.Errorf("unclean %t: the log ends in term %d", unclean, term)
			}
		})
	}
}

func TestFollowerThatRestartsFollowsTheLogStartOfASettledLeader(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		c.must(0, -1, "a")
		c.restartAll()
		c.elect(0, 0)
		c.wantAllInSync()
		c.crash(1)
		c.start(1)
		c.publish()
		synctest.Wait()
		if err := c.replica(0).RaiseLogStart(1); err != nil {
			t.Fatal(err)
		}
		c.wait("the follower's log start", func() bool { return c.replica(1).State().LogStartOffset == 1 })
	})
}
