package replication_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
)

func TestRule10AReplicaIsAddedWithinAnEpoch(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, 1)
	c.change(func(a *replication.Assignment) {
		a.Replicas, a.ISR = []int32{0, 1}, []int32{0, 1}
		a.LeaderEpoch++
	})
	c.publishTo(0)
	c.publishTo(1)
	c.brokers[2].manager.Apply(nil, []replication.Gone{{ID: c.id}}, c)
	c.must(0, -1, "a")
	c.change(func(a *replication.Assignment) { a.Replicas = []int32{0, 1, 2} })
	c.publish()
	c.wait("the new replica to join the ISR", func() bool { return len(c.replica(0).State().ISR) == 3 })
	c.must(0, -1, "b")
	c.waitSame()
	if got := c.contents(2); got != "0:1:a 1:1:b" {
		t.Fatalf("the new replica holds %q", got)
	}
	for i, l := uint64(1), c.replica(2).Log(); i <= l.LastIndex(); i++ {
		if e, err := l.Entry(i); err != nil || (e.Kind == log.KindControl && len(e.Data) > 0) {
			t.Fatalf("entry %d: %+v, %v: a configuration entered the log", i, e, err)
		}
	}
}

// TestThrottle adds a replica to a partition with three times replica.fetch.max.bytes of
// records, and measures when it joins the ISR.
func TestThrottle(t *testing.T) {
	t.Parallel()
	on := func(bytesPerSecond int64) replication.Throttle {
		return replication.Throttle{On: true, BytesPerSecond: bytesPerSecond}
	}
	const never = time.Hour
	for _, test := range []struct {
		name             string
		leader, follower replication.Throttle
		want             time.Duration
	}{
		{"none", replication.Throttle{}, replication.Throttle{}, 0},
		{"a leader that sends nothing", on(0), replication.Throttle{}, never},
		{"a leader at less than the size of empty responses", on(1), replication.Throttle{}, never},
		{"a leader", on(fetchMaxBytes / 4), replication.Throttle{}, 8 * time.Second},
		{"a slow leader", on(1000), replication.Throttle{}, 22 * time.Second},
		{"a slow follower", replication.Throttle{}, on(0), 22 * time.Second},
		{"enough for all", on(1 << 40), on(1 << 40), 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 3, 1)
				c.change(func(a *replication.Assignment) {
					a.Replicas, a.ISR = []int32{0, 1}, []int32{0, 1}
					a.LeaderEpoch++
					a.Settings.LeaderThrottle, a.Settings.FollowerThrottle = test.leader, test.follower
				})
				c.publishTo(0)
				c.publishTo(1)
				c.brokers[2].manager.Apply(nil, []replication.Gone{{ID: c.id}}, c)
				for range 3 {
					c.must(0, -1, strings.Repeat("x", fetchMaxBytes-1000)) // in-sync followers are not slowed
				}
				time.Sleep(time.Minute) // these bytes no longer count
				start := time.Now()
				c.change(func(a *replication.Assignment) { a.Replicas = []int32{0, 1, 2} })
				c.publish()
				for len(c.replica(0).State().ISR) < 3 && time.Since(start) < never {
					time.Sleep(time.Second / 4)
				}
				if got := time.Since(start); got < test.want || got > test.want+time.Second {
					t.Errorf("the replica joined after %v, want %v", got, test.want)
				}
				if test.want < never {
					return
				}
				c.change(func(a *replication.Assignment) { a.Settings.LeaderThrottle = replication.Throttle{} })
				c.publish()
				synctest.Wait()
				if isr := c.replica(0).State().ISR; len(isr) < 3 {
					t.Errorf("without the throttle the ISR is %v", isr)
				}
			})
		})
	}
}

func TestWhatIsThrottled(t *testing.T) {
	slow := replication.Throttle{On: true, BytesPerSecond: 1000}
	large := strings.Repeat("x", 100_000)
	rules(t, map[string]func(c *cluster){
		"a follower that lacks no records joins the ISR at once": func(c *cluster) {
			c.configure(replication.Settings{LeaderThrottle: slow})
			c.send(large)
			c.setISR(0, 1)
			c.wantISR(0, "[0 1 2]")
		},
		"a follower's own throttle does not slow it while it is in the ISR": func(c *cluster) {
			c.configure(replication.Settings{FollowerThrottle: slow})
			c.send(large)
			c.wantResult(c.send("a"), 1, nil)
		},
		"bytes count from the second in which they were sent": func(c *cluster) {
			c.fence(2)
			c.setISR(0, 1)
			c.configure(replication.Settings{LeaderThrottle: slow})
			c.send("a")
			time.Sleep(10 * time.Second)
			c.cutOff(2)
			c.send("b")
			c.send(large)
			c.fabric.Heal()
			time.Sleep(10 * time.Second)
			c.want("the follower's log end within the window", c.stateOf(2).LogEndOffset, 2)
			time.Sleep(time.Second)
			c.want("its log end after the window", c.stateOf(2).LogEndOffset, 3)
		},
		"bytes count only while the throttle is on, and then also those for the ISR": func(c *cluster) {
			c.fence(2)
			c.setISR(0, 1)
			c.send(large)
			c.configure(replication.Settings{LeaderThrottle: slow})
			c.send("a")
			c.want("the follower's log end within the quota", c.stateOf(2).LogEndOffset, 2)
			c.cutOff(2)
			c.send("b")
			c.send(large)
			c.fabric.Heal()
			c.want("its log end when the ISR has used up the quota", c.stateOf(2).LogEndOffset, 3)
		},
	})
}

// TestRule10AReplicaIsGivenBackWithinAnEpoch writes nothing in between. raft believes that
// the replica has everything, which is only true if its broker has not deleted the log.
func TestRule10AReplicaIsGivenBackWithinAnEpoch(t *testing.T) {
	t.Parallel()
	for name, add := range map[string]func(c *cluster, remove func()){
		"its broker has not learned of it": func(c *cluster, _ func()) { c.publish() },
		"its broker deletes the log":       func(c *cluster, remove func()) { remove(); c.publish() },
		"its broker deletes the log late": func(c *cluster, remove func()) {
			c.publishTo(0)
			c.wait("the old replica to answer", func() bool { return c.replica(0).State().Ends[2] >= 0 })
			remove()
			c.publishTo(2)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, 3, 1)
			c.must(0, -1, "a")
			c.waitSame()
			c.change(func(a *replication.Assignment) { a.Replicas, a.ISR = []int32{0, 1}, []int32{0, 1} })
			c.publishTo(0)
			c.publishTo(1)
			c.change(func(a *replication.Assignment) { a.Replicas = []int32{0, 1, 2} })
			add(c, func() { c.brokers[2].manager.Apply(nil, []replication.Gone{{ID: c.id}}, c) })
			c.wait("the replica to join the ISR", func() bool { return len(c.replica(0).State().ISR) == 3 })
			c.waitSame()
		})
	}
}

// TestAnswerUnderAnOldBrokerEpoch registers a broker again while it answers a new leader for
// the first time. Nothing is written afterwards, but the leader must ask again.
func TestAnswerUnderAnOldBrokerEpoch(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, 1)
	c.must(0, -1, "a")
	c.crash(0)
	c.timing.LagTime = 20 * time.Millisecond // for its ticks
	c.start(0)
	c.mu.Lock()
	c.next++
	again := c.next
	c.epochs[1] = again // the broker does not know its new epoch yet
	c.mu.Unlock()
	c.elect(0, 0)
	c.waitSame()
	if end := c.replica(0).State().Ends[1]; end >= 0 {
		t.Fatalf("the leader accepted an answer under an old broker epoch: log end %d", end)
	}
	c.brokers[1].epoch.Store(again)
	c.wait("the follower to join the ISR", func() bool { return len(c.replica(0).State().ISR) == 2 })
}

// TestFollowerReturnsOnlyWhenItAnswers removes followers from the ISR that are alive and
// caught up, but no longer answer. Each may return once, with an answer that was sent
// before replication was held.
func TestFollowerReturnsOnlyWhenItAnswers(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, 2)
	c.must(0, -1, "a")
	release := c.holds.Hold(c.id)
	proposed := make(chan []replication.ISRMember, 100)
	drop := func() (silent bool) {
		c.change(func(a *replication.Assignment) {
			a.ISR = []int32{0}
			c.refuse = func(ch replication.ISRChange) error { proposed <- ch.ISR; return nil }
		})
		c.publish()
		select {
		case <-proposed:
			return false
		case <-time.After(20 * time.Millisecond):
			return true
		}
	}
	for n := 0; !drop(); n++ {
		if n == 2*2 { // two followers, each in a proposal and in the next
			t.Fatalf("the leader keeps proposing followers that do not answer\n%s", c)
		}
	}
	release()
	c.wait("the followers to return", func() bool { return len(c.replica(0).State().ISR) == 3 })
}

// A leader answers for its own epoch at once, before raft has stored anything in it.
func TestNewLeaderKnowsItsEpoch(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, 1)
	for range 50 {
		c.elect(0, 0)
		epoch := c.state.LeaderEpoch
		if e, err := c.replica(0).EpochEnd(epoch, epoch); err != nil || e.Epoch != epoch || e.Offset != 0 {
			t.Fatalf("epoch %d ends at %+v, %v", epoch, e, err)
		}
	}
}
