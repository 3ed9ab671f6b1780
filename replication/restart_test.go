package replication_test

import (
	"context"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/replication/fabric"
)

// restart ends a follower and starts it again. It stays in the ISR.
func (c *cluster) restart(id int32, end func(int32)) {
	synctest.Wait()
	end(id)
	c.start(id)
	c.publish()
	synctest.Wait()
}

func TestReturningFollowers(t *testing.T) {
	rules(t, map[string]func(c *cluster){
		"what a follower had before a power cut no longer counts": func(c *cluster) {
			c.cutOff(2)
			p := c.send("a")
			release := c.holds.Hold(c.id)
			c.restart(1, c.powerOff)
			c.want("its log end as the leader knows it", c.stateOf(0).Ends[1], -1)
			c.fence(2)
			c.setISR(0, 1)
			c.wantResult(p, 0, replication.ErrTimedOut)
			release()
			c.wantResult(p, 0, nil)
		},
		"a response from before a power cut commits nothing": func(c *cluster) {
			c.send("a")
			var p *replication.Pending
			deliver := c.withhold(func() { p = c.send("b") })
			release := c.holds.Hold(c.id)
			c.restart(1, c.powerOff)
			deliver()
			c.wantResult(p, 1, replication.ErrTimedOut)
			release()
			c.wantResult(p, 1, nil)
		},
		"a message that waits for a replica that is removed reaches the next one": func(c *cluster) {
			c.send("a")
			c.change(func(a *replication.Assignment) { a.LeaderEpoch++ })
			c.publishTo(0)
			c.publishTo(1)
			synctest.Wait()
			c.brokers[2].manager.Apply(nil, []replication.Gone{{ID: c.id}}, c)
			c.publishTo(2)
			c.wantEverywhere("0:0:a")
		},
		"records of an old epoch that a power cut brings back do not count": func(c *cluster) {
			release := c.holds.Hold(c.id)
			c.send("lost")
			c.want("the error of the sync", c.brokers[0].db.Sync(), nil)
			c.elect(1, 0, 1, 2)
			release()
			c.must(1, -1, "a")
			c.holds.Hold(c.id)
			c.restart(0, c.powerOff)
			c.want("its log end as the leader knows it", c.stateOf(1).Ends[0], -1)
		},
		"a follower that has waited gets no record that was compacted meanwhile": func(c *cluster) {
			c.fence(1)
			c.fence(2)
			c.setISR(0)
			release := c.holds.Hold(c.id)
			for _, value := range []string{"a", "b", "c", "d"} {
				c.queue(c.build(plain(), log.Record{Key: []byte("k"), Value: []byte(value)}))
			}
			_, err := c.replica(0).Log().Compact(log.Compaction{
				Now: time.Now(), Bound: c.stateOf(0).HighWatermark, SegmentBytes: 1, SegmentMs: math.MaxInt64, MaxLagMs: math.MaxInt64,
			})
			c.want("the error of the compaction", err, nil)
			release()
			c.wantEverywhere("2:0:c 3:0:d")
		},
		"a follower that has waited skips the records that were deleted meanwhile": func(c *cluster) {
			c.fence(1)
			c.fence(2)
			c.setISR(0)
			release := c.holds.Hold(c.id)
			c.send("a")
			c.send("b")
			c.want("the error of the deletion", c.replica(0).RaiseLogStart(2), nil)
			c.delay(1, time.Second)
			release()
			time.Sleep(time.Second)
			c.want("its log start after the first message", c.stateOf(1).LogStartOffset, 2)
		},
		"it still gets the other records of that message": func(c *cluster) {
			c.fence(2)
			c.setISR(0, 1)
			c.cutOff(2)
			c.send("a")
			c.send("b")
			c.send("c")
			release := c.holds.Hold(c.id)
			c.fabric.Heal()
			synctest.Wait() // The message with b and c is held.
			c.want("the error of the deletion", c.replica(0).RaiseLogStart(2), nil)
			release()
			c.wantEverywhere("2:0:c")
		},
		"a log start within a lost batch hides no record of the new leader": func(c *cluster) {
			c.crash(1)
			c.setISR(0, 2)
			c.must(0, -1, "a", "b", "c")
			c.want("the error of the deletion", c.replica(0).RaiseLogStart(2), nil)
			synctest.Wait()
			release := c.holds.Hold(c.id) // So the new leader's first entry is a batch, not an empty one.
			c.start(1)
			c.electUnclean(1)
			c.must(1, 1, "d", "e", "f")
			release()
			c.wantISR(1, "[0 1 2]")
			c.want("the old leader's log start", c.stateOf(0).LogStartOffset, 0)
		},
		"a replica whose disk has failed still learns of a reassignment": func(c *cluster) {
			c.send("a")
			c.assign(func(a *replication.Assignment) { a.Replicas, a.ISR = []int32{0, 1}, []int32{0, 1} })
			c.change(func(*replication.Assignment) { c.disk = func(int32) error { return log.ErrDisk } })
			c.wantResult(c.send("b"), -1, replication.ErrOffline)
			c.assign(func(a *replication.Assignment) { a.Replicas = []int32{0, 1, 2} })
			c.want("the replicas", c.stateOf(0).Replicas, "[0 1 2]")
		},
		"a follower whose disk hangs learns of a new leader at once": func(c *cluster) {
			c.send("a")
			c.slowDisk(2, 2*c.timing.LagTime)
			c.send("b")
			time.Sleep(c.timing.LagTime * 3 / 4) // An idle replica would have begun to rest.
			from := time.Now()
			c.elect(1, 0, 1)
			c.want("the time that the metadata takes", time.Since(from), "0s")
		},
		"a replica whose disk has failed neither leads nor follows": func(c *cluster) {
			c.send("a")
			c.change(func(*replication.Assignment) { c.disk = func(int32) error { return log.ErrDisk } })
			c.wantResult(c.send("b"), -1, replication.ErrOffline)
			c.slowDisk(0, 0)
			last := c.replica(0).Log().LastIndex()
			c.elect(0, 0, 1, 2)
			c.want("it leads", c.stateOf(0).Leading, false)
			c.elect(1, 1, 2)
			c.must(1, -1, "c")
			c.wantISR(1, "[1 2]")
			c.want("its last index", c.replica(0).Log().LastIndex(), last)
		},
	})
}

// slowCaller delays a broker's own messages by a second, but not its responses.
type slowCaller struct{ replication.Caller }

func (s slowCaller) Call(ctx context.Context, to fabric.Node, msg any) (any, error) {
	time.Sleep(time.Second)
	return s.Caller.Call(ctx, to, msg)
}

func TestHellos(t *testing.T) {
	delayHellos := func(m *replication.ManagerConfig) { m.Call = slowCaller{m.Call} }
	// staysInSync checks that a follower with all records stays in the ISR, though it cannot be asked again after its hello.
	staysInSync := func(c *cluster, leader int32) {
		synctest.Wait()
		c.holds.Hold(c.id)
		time.Sleep(2 * c.timing.LagTime)
		c.wantISR(leader, "[0 1 2]")
	}
	rules(t, map[string]func(c *cluster){
		"a late hello does not undo what the follower has copied since": func(c *cluster) {
			c.send("a")
			c.options = []option{delayHellos}
			c.restart(1, c.crash)
			c.send("b")
			staysInSync(c, 0)
		},
		"a late hello does not count if the follower has truncated its log since": func(c *cluster) {
			c.send("a")
			release := c.holds.Hold(c.id)
			c.send("lost")
			c.crash(0)
			release()
			c.options = []option{delayHellos}
			c.start(0)
			c.elect(1, 0, 1, 2)
			staysInSync(c, 1)
		},
		"a hello of an earlier epoch does not count": func(c *cluster) {
			c.send("a")
			c.options = []option{delayHellos}
			c.restart(1, c.powerOff)
			c.elect(0, 0, 1, 2)
			staysInSync(c, 0)
		},
		"a hello does not replace a follower's first response in an epoch": func(c *cluster) {
			c.send("a")
			c.crash(2)
			release := c.holds.Hold(c.id)
			c.elect(0, 0, 1)
			c.start(2)
			c.publish()
			c.wantISR(0, "[0 1]")
			release()
			c.wantISR(0, "[0 1 2]")
		},
	})
}

// Without an entry in its term, the next start of the cluster could prefer a log that this election has given up.
func TestOnlyTheFirstLeaderIsSettled(t *testing.T) {
	leads := func(c *cluster) {
		c.elect(0, 0)
		epoch := c.stateOf(0).LeaderEpoch
		c.want("the term of its last entry", c.replica(0).Log().Term(), epoch+1)
	}
	rules(t, map[string]func(c *cluster){
		"another broker has led since the start": func(c *cluster) {
			c.send("a")
			c.restartAll()
			c.elect(1, 1)
			synctest.Wait()
			leads(c)
		},
		"the broker has started after its cluster": func(c *cluster) {
			c.send("a")
			c.options = []option{func(m *replication.ManagerConfig) { m.FirstStart = false }}
			c.restartAll()
			leads(c)
		},
	})
}
