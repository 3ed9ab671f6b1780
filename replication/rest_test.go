package replication_test

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/replication/fabric"
)

// nextTick returns at the moment of a tick, at which idle replicas begin to rest.
func (c *cluster) nextTick() {
	every := c.timing.LagTime / 2
	time.Sleep(time.Until(time.Now().Truncate(every).Add(every)))
}

func (c *cluster) wantResting() {
	c.t.Helper()
	c.nextTick()
	synctest.Wait()
	for _, id := range c.ids() {
		if !c.replica(id).Resting() {
			c.t.Fatalf("broker %d runs raft\n%s", id, c)
		}
	}
}

func TestWakingTakesNoTime(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		const write = 100 * time.Millisecond
		c.change(func(*replication.Assignment) {
			c.disk = func(int32) error { time.Sleep(write); return nil }
		})
		for _, value := range []string{"a", "b"} {
			c.wantResting()
			time.Sleep(time.Minute) // the tick writes a checkpoint
			from := time.Now()
			c.must(0, -1, value)
			if took := time.Since(from); took != 2*write {
				t.Errorf("record %s took %v, want one write on the leader and one on its followers", value, took)
			}
		}
		c.wantEverywhere("0:0:a 1:0:b")
	})
}

func TestRestingLeaderRefillsAFollower(t *testing.T) {
	t.Parallel()
	inBubble(t, func(_ *testing.T, c *cluster) {
		c.must(0, -1, "a")
		c.wantResting()
		c.powerOff(1)
		c.start(1)
		c.publish()
		c.wantEverywhere("0:0:a")
		c.wantResting()
	})
}

func TestLeaderDoesNotRestBeforeItsFollowersHaveEverything(t *testing.T) {
	t.Parallel()
	inBubble(t, func(_ *testing.T, c *cluster) {
		c.fabric.Cut(fabric.Broker(0), fabric.Broker(2))
		c.must(0, 1, "a")
		c.nextTick()
		synctest.Wait()
		c.fabric.Heal()
		c.wantEverywhere("0:0:a")
	})
}

// raft sends the entry after its start without reading the one before, so it does not notice that both are deleted.
func TestDeletedBatchThatWokeTheLeaderIsNotCopiedAsAnEmptyEntry(t *testing.T) {
	t.Parallel()
	for earlier := range 2 {
		inBubble(t, func(t *testing.T, c *cluster) {
			for range earlier {
				c.must(0, -1, "earlier")
			}
			c.wantResting()
			synced := c.brokers[1].db.Sync()
			end := c.must(0, -1, "a", "b").Last + 1
			c.powerOff(1)
			if err := errors.Join(synced, c.replica(0).RaiseLogStart(end)); err != nil {
				t.Fatal(err)
			}
			c.start(1)
			c.publish()
			synctest.Wait()
			if s := c.replica(1).State(); s.LogStartOffset != end || s.LogEndOffset != end {
				t.Errorf("the follower's log does not start and end at %d: %+v", end, s)
			}
		})
	}
}

func TestAppendsWhileReplicasBeginToRest(t *testing.T) {
	t.Parallel()
	inBubble(t, func(_ *testing.T, c *cluster) {
		f := &faults{cluster: c, acked: map[string]int64{}}
		for round := range 50 {
			var offsets [4]int64
			var all sync.WaitGroup
			for i := range offsets {
				all.Go(func() {
					c.nextTick()
					offsets[i] = c.must(0, -1, fmt.Sprint(round, "-", i)).Base
				})
			}
			all.Wait()
			for i, offset := range offsets {
				f.acked[fmt.Sprint(round, "-", i)] = offset
			}
		}
		f.wantAcknowledged()
	})
}

// TestRandomFaultsAndRests is TestRandomFaults with pauses.
func TestRandomFaultsAndRests(t *testing.T) {
	t.Parallel()
	rng := seed.Rand(t)
	for range seed.Sample(20) {
		inBubble(t, func(_ *testing.T, c *cluster) {
			f := &faults{cluster: c, rng: rng, acked: map[string]int64{}}
			for i := range 30 {
				if f.step(i); rng.IntN(2) == 0 {
					c.nextTick()
				}
			}
			f.heal()
			f.wantAcknowledged()
		})
	}
}
