package replication_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
)

// lookUp returns the offset and the epoch for a request to broker 0, or the error.
func (c *cluster) lookUp(q replication.OffsetRequest) any {
	synctest.Wait()
	q.LeaderEpoch = -1
	found, err := c.replica(0).LookupOffset(q)
	if err != nil {
		return err
	}
	return fmt.Sprint(found.Offset, " in epoch ", found.LeaderEpoch)
}

// divergence returns where the log of a client differs from that of a broker, or the error.
func (c *cluster) divergence(broker int32, offset int64, lastEpoch int32) any {
	synctest.Wait()
	result, err := c.replica(broker).Read(replication.ReadRequest{Offset: offset, LeaderEpoch: -1, LastEpoch: lastEpoch})
	if result.Diverging == nil {
		return err
	}
	return *result.Diverging
}

// The tests of server/internal/recordapi have the rules that a request to a healthy cluster shows.
func TestReading(t *testing.T) {
	latest := replication.OffsetRequest{Time: replication.TimeLatest}
	rules(t, map[string]func(c *cluster){
		"the last stable offset is never above the high watermark": func(c *cluster) {
			c.cutOff(2)
			c.queue(c.batch(plain(), "unreplicated"), c.transactional(0, "open"))
			c.want("the last stable offset", c.stateOf(0).LastStable, 0)
		},
		"a new leader names no offset that may be below its predecessor's": func(c *cluster) {
			c.must(0, -1, "a")
			release := c.holds.Hold(c.id)
			c.send("b")
			c.elect(0, 0, 1, 2)
			c.want("the latest offset", c.lookUp(latest), replication.ErrOffsetNotAvailable)
			c.want("a search without a result", c.lookUp(replication.OffsetRequest{Time: 1001}), replication.ErrOffsetNotAvailable)
			c.want("a search for a committed record", c.lookUp(replication.OffsetRequest{Time: 1000}), "0 in epoch 0")
			c.want("the log end", c.lookUp(replication.OffsetRequest{Time: replication.TimeLatest, AnyReplica: true}), "2 in epoch 1")
			c.want("the leader is behind", c.stateOf(0).Behind, true)
			release()
			c.want("the latest offset afterwards", c.lookUp(latest), "2 in epoch 1")
			c.want("the search afterwards", c.lookUp(replication.OffsetRequest{Time: 1001}), "-1 in epoch -1")
			c.want("the leader is behind afterwards", c.stateOf(0).Behind, false)
		},
		"a search by time does not find the record at the high watermark": func(c *cluster) {
			release := c.holds.Hold(c.id)
			c.send("a")
			c.want("before the commit", c.lookUp(replication.OffsetRequest{Time: 1000}), "-1 in epoch -1")
			release()
			c.want("after the commit", c.lookUp(replication.OffsetRequest{Time: 1000}), "0 in epoch 0")
		},
		"a leader is not behind if its high watermark cannot rise": func(c *cluster) {
			c.configure(replication.Settings{MinInsyncReplicas: 3})
			c.crash(2)
			c.send("a")
			c.elect(0, 0, 1, 2)
			c.want("with the minimum", c.stateOf(0).Behind, true)
			c.setISR(0, 1)
			c.want("below the minimum", c.stateOf(0).Behind, false)
		},
		"an empty log starts in the current epoch": func(c *cluster) {
			c.elect(0, 0, 1, 2)
			c.want("the earliest offset", c.lookUp(replication.OffsetRequest{Time: replication.TimeEarliest}), "0 in epoch 1")
			end, _ := c.replica(0).EpochEnd(-1, -1)
			c.want("the end of no epoch", end.Offset, -1)
		},
		"a client has diverged if the log lacks its epoch, or has less of it": func(c *cluster) {
			c.must(0, -1, "a", "b", "c")
			c.elect(-1, 0, 1, 2)
			c.elect(0, 0, 1, 2)
			c.must(0, -1, "d")
			c.want("the error of the deletion", c.replica(0).RaiseLogStart(1), nil)
			end := log.EpochStart{Epoch: 0, Offset: 3}
			for broker := range int32(2) {
				c.want("at the end of its epoch", c.divergence(broker, 3, 0), nil)
				c.want("beyond it, and beyond the log end", c.divergence(broker, 9, 0), end)
				c.want("in an epoch that the log lacks", c.divergence(broker, 1, 1), end)
				c.want("below the log start", c.divergence(broker, 0, 1), replication.ErrOffsetOutOfRange)
				c.want("in a future epoch", c.divergence(broker, 3, 3), replication.ErrOffsetOutOfRange)
			}
			none, _ := c.replica(0).EpochEnd(-1, -1)
			c.want("the end of no epoch", none.Offset, -1)
			c.cutOff(1)
			c.elect(0, 0, 1, 2)
			c.want("in an epoch of which a follower has nothing", c.divergence(1, 4, 3), replication.ErrOffsetOutOfRange)
		},
		"a reader must be within the log": func(c *cluster) {
			c.must(0, -1, "a", "b")
			c.want("the error of the deletion", c.replica(0).RaiseLogStart(1), nil)
			for offset, want := range []error{replication.ErrOffsetOutOfRange, nil, nil, replication.ErrOffsetOutOfRange} {
				q := replication.ReadRequest{Offset: int64(offset), LastEpoch: -1}
				_, err := c.replica(0).Read(q)
				c.want(fmt.Sprint("reading at ", offset), err, want)
				_, err = c.replica(0).Available(q)
				c.want(fmt.Sprint("waiting at ", offset), err, want)
			}
		},
		"only the leader's high watermark shows what is committed": func(c *cluster) {
			c.send("a")
			c.want("on the leader", fmt.Sprint(c.replica(0).LeaderWatermark()), "1 true")
			c.want("on a follower", fmt.Sprint(c.replica(1).LeaderWatermark()), "1 false")
		},
		"a follower wakes its readers when its high watermark rises": func(c *cluster) {
			c.send("a")
			c.delay(2, 100*time.Millisecond)
			c.send("b")
			woken := make(chan struct{}, 1)
			defer c.replica(1).Watch(woken)()
			time.Sleep(300 * time.Millisecond)
			c.want("the high watermark", c.stateOf(1).HighWatermark, 2)
			c.want("the signals to the reader", len(woken), 1)
		},
		"a follower that has lost its high watermark gets it again": func(c *cluster) {
			c.send("a")
			c.crash(1)
			c.start(1)
			c.publish()
			c.want("the high watermark", c.stateOf(1).HighWatermark, 1)
		},
		"a checkpoint keeps the high watermark over a crash": func(c *cluster) {
			c.send("a")
			time.Sleep(c.timing.CheckpointInterval)
			c.want("the high watermark", c.stateAfter(c.crash, 0).HighWatermark, 1)
		},
	})
}

func TestDeletingRecords(t *testing.T) {
	deletes := func(c *cluster, broker int32, offset, low int64, want error) {
		c.t.Helper()
		ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
		defer cancel()
		if got, err := c.replica(broker).DeleteRecords(ctx, offset); got != low || !errors.Is(err, want) {
			c.t.Errorf("deleting up to %d gives the low watermark %d and error %v, want %d and %v", offset, got, err, low, want)
		}
	}
	rules(t, map[string]func(c *cluster){
		"only the leader deletes, and only committed records": func(c *cluster) {
			c.send("a")
			c.holds.Hold(c.id)
			c.send("b")
			deletes(c, 1, 1, -1, replication.ErrNotLeader)
			c.want("the follower's log start", c.stateOf(1).LogStartOffset, 0)
			deletes(c, 0, 2, -1, replication.ErrOffsetOutOfRange)
			deletes(c, 0, -2, -1, replication.ErrOffsetOutOfRange)
			c.want("a log start beyond the log end", c.replica(0).RaiseLogStart(3), replication.ErrOffsetOutOfRange)
			deletes(c, 0, 0, 0, nil)
			deletes(c, 0, -1, 1, nil)
		},
		"an unused partition has nothing to wait for": func(c *cluster) {
			deletes(c, 0, -1, 0, nil)
		},
		"a deletion also waits for a live follower outside the ISR": func(c *cluster) {
			c.send("a")
			c.cutOff(2)
			c.setISR(0, 1)
			deletes(c, 0, 1, 0, replication.ErrTimedOut)
			c.fence(2)
			deletes(c, 0, 1, 1, nil)
		},
		"the wait for a follower ends when it is fenced": func(c *cluster) {
			c.send("a")
			c.cutOff(2)
			c.setISR(0, 1)
			time.AfterFunc(time.Second, func() {
				c.fence(2)
				c.brokers[0].manager.Apply(nil, nil, c)
			})
			deletes(c, 0, 1, 1, nil)
		},
		"the wait for a follower ends with the leadership": func(c *cluster) {
			c.send("a")
			c.cutOff(2)
			time.AfterFunc(time.Second, func() { c.elect(1, 1) })
			deletes(c, 0, 1, -1, replication.ErrNotLeader)
			synctest.Wait()
		},
	})
}

func TestChangesAreReported(t *testing.T) {
	t.Parallel()
	changes := make(chan replication.Change, 100)
	inBubble(t, func(_ *testing.T, c *cluster) {
		c.send("a")
		c.configure(replication.Settings{})
		c.crash(2)
		c.setISR(0, 1)
		release, grown := c.holds.Hold(c.id), c.brokers[0].manager.Changed()
		c.send("lost")
		c.want("a new log end is signalled", notify.Closed(grown), true)
		c.elect(1, 0, 1)
		release()
		synctest.Wait()
		names := map[replication.ChangeKind]string{replication.Led: "led", replication.ISRChanged: "ISR", replication.Truncated: "truncated"}
		var got []string
		for len(changes) > 0 {
			change := <-changes
			got = append(got, fmt.Sprintf("%s %s %v at %d", change.Topic, names[change.Kind], change.ISR, change.End))
		}
		c.want("the changes", strings.Join(got, ", "), "orders led [0 1 2] at 0, orders ISR [0 1] at 1, orders led [0 1] at 1, orders truncated [] at 1")
	}, func(m *replication.ManagerConfig) { m.Observe = func(c replication.Change) { changes <- c } })
}
