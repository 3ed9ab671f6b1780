package replication_test

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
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
