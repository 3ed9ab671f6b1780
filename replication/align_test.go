package replication_test

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/replication/fabric"
)

// The witness checks each step of these tests, too.

const slowLink = 100 * time.Millisecond

// strand gives the leader records that no follower gets. It stays cut off until the fabric is healed.
func (c *cluster) strand(values ...string) {
	c.t.Helper()
	synctest.Wait()
	leader := c.state.Leader
	for _, id := range c.ids() {
		if id != leader {
			c.fabric.Split([]fabric.Node{fabric.Broker(leader)}, []fabric.Node{fabric.Broker(id)})
		}
	}
	for _, v := range values {
		c.must(0, 1, v)
	}
}

// during calls check every few milliseconds, while a follower catches up over a slow link.
func (c *cluster) during(check func()) {
	for range 200 {
		synctest.Wait()
		check()
		time.Sleep(slowLink / 10)
	}
}

func (c *cluster) wantNeverServed(broker int32, value string) {
	c.t.Helper()
	c.during(func() {
		from := c.replica(broker).State().LogStartOffset
		got, err := c.replica(broker).Read(replication.ReadRequest{Offset: from, MaxBytes: 1 << 20, LeaderEpoch: -1, LastEpoch: -1})
		if err != nil || strings.Contains(string(got.Records), value) {
			c.t.Fatalf("broker %d serves %q below the high watermark %d, or fails: %v", broker, value, got.HighWatermark, err)
		}
	})
}

func TestFollowerServesNothingThatItMustTruncate(t *testing.T) {
	t.Parallel()
	inBubble(t, func(_ *testing.T, c *cluster) {
		for i := range 600 { // more than raft sends at once
			c.must(0, -1, fmt.Sprint(i))
		}
		c.strand("stranded", "stranded")
		c.elect(1, 1, 2)
		for range 5 {
			c.must(1, -1, "committed")
		}
		c.elect(2, 1, 2)
		c.fabric.Heal()
		c.fabric.Delay(fabric.Broker(2), fabric.Broker(0), slowLink, 0)
		c.wantNeverServed(0, "stranded")
		c.wantEverywhere(c.contents(2))
		c.wantISR(2, "[0 1 2]")
	})
}

func TestFollowerTruncatesAgainAfterAPowerCut(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		c.must(0, -1, "a")
		c.strand("stranded", "stranded")
		if err := c.brokers[0].db.Sync(); err != nil {
			t.Fatal(err)
		}
		c.elect(1, 1, 2)
		c.fabric.Heal()
		c.must(1, -1, "b")
		c.wantISR(1, "[0 1 2]")

		// The leader's watermarks wait for the broker's next life, and pass its entries.
		c.fabric.Delay(fabric.Broker(1), fabric.Broker(0), slowLink, 0)
		c.must(1, 1, "c")
		c.powerOff(0)
		c.change(func(a *replication.Assignment) { a.ISR = []int32{1, 2} })
		c.publish()
		synctest.Wait()
		c.start(0)
		c.publish()
		c.wantNeverServed(0, "stranded")
		c.wantEverywhere("0:0:a 1:1:b 2:1:c")
	})
}

// wantLogEndNeverBelow watches a follower while it meets a new leader.
func (c *cluster) wantLogEndNeverBelow(offset int64, follower, leader int32) {
	c.t.Helper()
	c.fabric.Heal()
	c.fabric.Delay(fabric.Broker(leader), fabric.Broker(follower), slowLink, 0)
	c.during(func() {
		if end := c.replica(follower).State().LogEndOffset; end < offset {
			c.t.Fatalf("the log of broker %d ends at %d, below %d\n%s", follower, end, offset, c)
		}
	})
	c.waitSame()
}

func TestMemberOfTheISRKeepsItsLogWhenALogStartHasMoved(t *testing.T) {
	t.Parallel()
	for _, trimmed := range []int32{0, 2} {
		inBubble(t, func(t *testing.T, c *cluster) {
			for i := range 600 {
				c.must(0, -1, fmt.Sprint(i))
			}
			c.strand("stranded")
			c.elect(1, 0, 1, 2)
			synctest.Wait()
			c.elect(2, 0, 1, 2)
			if err := c.replica(trimmed).RaiseLogStart(400); err != nil {
				t.Fatal(err)
			}
			c.wantLogEndNeverBelow(600, 0, 2)
		})
	}
}

// Broker 1 deletes all records, and has an empty entry after them that the next leader lacks.
func TestEmptyEntriesAreNoReasonToLowerTheLogEnd(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		c.must(0, -1, "a", "b")
		c.strand()
		c.elect(2, 0, 1, 2)
		if err := c.replica(2).RaiseLogStart(2); err != nil {
			t.Fatal(err)
		}
		c.wait("broker 1 to delete its records", func() bool { return c.replica(1).State().LogStartOffset == 2 })
		c.elect(0, 0, 1, 2)
		c.wantLogEndNeverBelow(2, 1, 0)
	})
}

func TestLeaderStopsWhileTheDiskOfAFollowerHangs(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"truncation", "deletion"} {
		inBubble(t, func(t *testing.T, c *cluster) {
			c.must(0, -1, "a")
			c.strand("stranded")
			c.elect(1, 1, 2)
			if name == "deletion" {
				c.fabric.Heal()
			}
			synctest.Wait()
			repaired := make(chan struct{})
			defer close(repaired)
			c.change(func(*replication.Assignment) {
				c.disk = func(broker int32) error {
					if broker == 0 {
						<-repaired
					}
					return nil
				}
			})
			c.fabric.Heal()
			if err := c.replica(1).RaiseLogStart(1); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			stopped := make(chan struct{})
			go func() {
				defer close(stopped)
				c.crash(1)
			}()
			select {
			case <-stopped:
			case <-time.After(deadline):
				t.Errorf("%s: the leader waits for the follower's disk", name)
			}
		})
	}
}

func TestManyAppendsWaitForASlowDiskInVirtualTime(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		c.change(func(*replication.Assignment) {
			c.disk = func(int32) error { time.Sleep(time.Millisecond); return nil }
		})
		c.must(0, -1, "first")
		var all sync.WaitGroup
		for range 600 { // more than raft queues
			all.Go(func() {
				if _, err := c.produce(0, -1, "v"); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
	})
}

// Metadata that repeats the partition's state, as after a change of configs, says nothing about a proposal.
func TestJoiningReplicaCountsUntilTheControllerDecides(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		c.change(func(*replication.Assignment) {
			c.refuse = func(replication.ISRChange) error { return replication.ErrISRSuperseded }
		})
		c.elect(1, 0, 1)
		c.must(1, -1, "a") // broker 2 has it too, and is proposed
		synctest.Wait()
		c.fabric.Cut(fabric.Broker(1), fabric.Broker(2))
		p, err := c.replica(1).Append(c.batch(plain(), "b"), -1)
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * c.timing.LagTime)
		c.publish()
		synctest.Wait()
		if _, err := p.Result(); !errors.Is(err, replication.ErrTimedOut) {
			t.Errorf("the append has ended without the joining replica: %v", err)
		}
	})
}

// Watermarks travel apart from the records, so they can arrive early or late.
func TestWatermarksOfAFollower(t *testing.T) {
	rules(t, map[string]func(c *cluster){
		"it takes none before it has truncated for their leader": func(c *cluster) {
			c.holds.Hold(c.id)
			c.send("diverged")
			c.elect(1, 1, 2)
			c.want("it accepts those of the new leader", c.replica(0).ReceiveWatermarks(1, 1, 0), false)
			c.want("it accepts those of the old epoch", c.replica(0).ReceiveWatermarks(0, 1, 0), false)
			c.want("the high watermark", c.stateOf(0).HighWatermark, 0)
		},
		"they end at its log end": func(c *cluster) {
			c.send("a")
			c.want("it accepts them", c.replica(1).ReceiveWatermarks(0, 3, 2), true)
			c.want("the high watermark", c.stateOf(1).HighWatermark, 1)
			c.want("the log start", c.stateOf(1).LogStartOffset, 1)
		},
		"the high watermark does not fall within an epoch": func(c *cluster) {
			c.send("a")
			c.replica(1).ReceiveWatermarks(0, 0, 0)
			c.want("the high watermark", c.stateOf(1).HighWatermark, 1)
		},
		"it falls to that of a new leader": func(c *cluster) {
			c.send("a")
			c.crash(2)
			c.crash(0)
			c.start(0)
			c.elect(0, 0, 1, 2)
			c.want("the high watermark", c.stateOf(1).HighWatermark, 0)
		},
		"a high watermark that has overtaken its records is sent again": func(c *cluster) {
			c.send("a")
			c.fence(2)
			c.setISR(0, 1)
			c.delay(1, time.Millisecond)
			c.slowDisk(2, time.Second)
			c.send("b")
			time.Sleep(time.Minute)
			c.want("the high watermark", c.stateOf(2).HighWatermark, 2)
		},
		"they are sent again after the connection has broken": func(c *cluster) {
			c.send("a")
			c.fabric.Lose(fabric.Broker(0), fabric.Broker(1), 1)
			c.want("the error of the deletion", c.replica(0).RaiseLogStart(1), nil)
			time.Sleep(time.Hour)
			c.fabric.Heal()
			c.want("the log start", c.stateOf(1).LogStartOffset, 1)
		},
	})
}
