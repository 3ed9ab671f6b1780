package replication_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
)

func TestAcknowledgements(t *testing.T) {
	rules(t, map[string]func(c *cluster){
		"acks=1 waits for the leader's disk": func(c *cluster) {
			c.must(0, -1, "a")
			c.slowDisk(0, time.Second)
			p, err := c.replica(0).Append(c.batch(plain(), "b"), 1)
			c.want("the error", err, nil)
			c.wantResult(p, -1, replication.ErrTimedOut)
			time.Sleep(time.Second)
			c.wantResult(p, 1, nil)
		},
		"acks=all waits for the slowest member of the ISR, not only for the minimum": func(c *cluster) {
			c.must(0, -1, "a")
			c.delay(2, time.Second)
			first, second := c.send("b"), c.send("c")
			c.wantResult(first, 1, replication.ErrTimedOut)
			time.Sleep(time.Second)
			c.wantResult(first, 1, nil)
			c.wantResult(second, 2, replication.ErrTimedOut)
		},
		"it succeeds when the slow member leaves the ISR": func(c *cluster) {
			c.crash(2)
			p := c.send("a")
			c.setISR(0, 1)
			c.wantResult(p, 0, nil)
		},
		"it keeps waiting while the ISR is below the minimum": func(c *cluster) {
			c.configure(replication.Settings{MinInsyncReplicas: 3})
			c.crash(2)
			p := c.send("a")
			c.setISR(0, 1)
			c.wantResult(p, 0, replication.ErrTimedOut)
			c.configure(replication.Settings{MinInsyncReplicas: 2})
			c.wantResult(p, 0, nil)
		},
		"the minimum is at most the number of replicas, unless it is strict": func(c *cluster) {
			c.configure(replication.Settings{MinInsyncReplicas: 4})
			c.wantResult(c.send("a"), 0, nil)
			c.configure(replication.Settings{MinInsyncReplicas: 4, StrictMinISR: true})
			c.want("the error", c.replica(0).CheckAppend(-1), replication.ErrNotEnoughReplicas)
		},
		"a new minimum needs no new partition epoch": func(c *cluster) {
			c.state.Settings = replication.Settings{MinInsyncReplicas: 4, StrictMinISR: true}
			c.publish()
			c.want("the error", c.replica(0).CheckAppend(-1), replication.ErrNotEnoughReplicas)
		},
		"the minimum is checked again after the append": func(c *cluster) {
			release := c.holds.Hold(c.id)
			p := c.send("a")
			c.configure(replication.Settings{MinInsyncReplicas: 4, StrictMinISR: true})
			release()
			c.wantResult(p, 0, replication.ErrNotEnoughReplicasAfterAppend)
		},
		"a follower that knows of a new leader takes nothing from the old one": func(c *cluster) {
			c.must(0, -1, "a")
			c.change(func(a *replication.Assignment) { a.Leader, a.ISR, a.LeaderEpoch = 1, []int32{1, 2}, 1 })
			c.publishTo(2)
			c.wantResult(c.send("stale"), 1, replication.ErrTimedOut)
			c.want("the follower's log", c.contents(2), "0:0:a")
			c.want("the offset at which the old leader still appends", c.must(0, 1, "b").Base, 2)
		},
		"a replica that is moved away fails its appends, and deletes its log": func(c *cluster) {
			c.cutOff(2)
			p, r := c.send("a"), c.replica(0)
			c.brokers[0].manager.Apply(nil, []replication.Gone{{ID: c.id}}, c)
			c.wantResult(p, 0, replication.ErrNotLeader)
			_, err := r.Read(replication.ReadRequest{})
			c.want("the error of a read", err, replication.ErrNotLeader)
			c.want("the stored partitions", len(c.brokers[0].db.Partitions()), 0)
		},
		"the appends to a deleted topic fail": func(c *cluster) {
			c.cutOff(2)
			p := c.send("a")
			c.brokers[0].manager.Apply(nil, []replication.Gone{{ID: c.id, Deleted: true}, {Deleted: true}}, c)
			c.wantResult(p, 0, replication.ErrDeleted)
		},
		"a failed disk ends all appends at once": func(c *cluster) {
			c.cutOff(2)
			stored := c.send("a")
			c.change(func(*replication.Assignment) { c.disk = func(int32) error { return log.ErrDisk } })
			_, err := c.outcome(c.send("b"), -1)
			c.want("the error of the write", err, replication.ErrOffline)
			c.wantResult(stored, 0, replication.ErrOffline)
		},
		"an entry without records acknowledges no append": func(c *cluster) {
			c.must(0, -1, "a")
			c.slowDisk(0, time.Second)
			c.setISR(0, 1) // The leader asks broker 2 with such an entry.
			p := c.send("b")
			time.Sleep(time.Minute)
			a, err := p.Result()
			c.want("the offsets and the error", fmt.Sprint(a.Base, a.Last, err), "1 1 <nil>")
		},
	})
}

func TestDuplicates(t *testing.T) {
	rules(t, map[string]func(c *cluster){
		"a duplicate of a stored batch waits for the followers": func(c *cluster) {
			release := c.holds.Hold(c.id)
			c.wantResult(c.queue(c.batch(idempotent(0), "a")), 0, replication.ErrTimedOut)
			retry := c.queue(c.batch(idempotent(0), "a"))
			c.wantResult(retry, 0, replication.ErrTimedOut)
			release()
			c.wantResult(retry, 0, nil)
		},
		"a duplicate of a queued batch waits for the followers": func(c *cluster) {
			c.must(0, -1, "a")
			c.slowDisk(0, time.Second)
			release := c.holds.Hold(c.id)
			retry := c.queue(c.batch(idempotent(0), "b"), c.batch(idempotent(0), "b"))
			time.Sleep(time.Second)
			c.wantResult(retry, 1, replication.ErrTimedOut)
			release()
			c.wantResult(retry, 1, nil)
		},
		"a duplicate of a committed batch does not wait for later ones": func(c *cluster) {
			c.wantResult(c.queue(c.batch(idempotent(0), "a", "b")), 0, nil)
			c.cutOff(2)
			c.send("c")
			c.wantResult(c.queue(c.batch(idempotent(0), "a", "b")), 0, nil)
		},
		"0 is a producer id": func(c *cluster) {
			c.wantResult(c.queue(c.batch(log.BatchOptions{}, "a"), c.batch(log.BatchOptions{}, "a")), 0, nil)
		},
		"a duplicate gets the offset of the queued batch of its own epoch": func(c *cluster) {
			c.must(0, -1, "a")
			c.slowDisk(0, time.Second)
			next := idempotent(0)
			next.ProducerEpoch++
			retry := c.queue(c.batch(idempotent(0), "b"), c.batch(next, "c"), c.batch(next, "c"))
			time.Sleep(time.Minute)
			c.wantResult(retry, 2, nil)
		},
		"a producer that always has a batch queued can repeat its last five": func(c *cluster) {
			c.slowDisk(0, time.Second)
			c.must(0, -1, "a")
			writing := c.queue(c.batch(idempotent(0), "b"))
			for sequence := range int32(9) {
				synctest.Wait()
				next := c.queue(c.batch(idempotent(sequence+1), "b"))
				_, _ = c.outcome(writing, 1) // It is stored, but may not be committed yet.
				writing = next
			}
			c.wantResult(c.queue(c.batch(idempotent(5), "b")), 6, nil)
			_, err := c.replica(0).Append(c.batch(idempotent(4), "b"), -1)
			c.want("the sixth is out of order", errors.Is(err, log.ErrOutOfOrderSequence), true)
		},
		"a batch that was only queued when the epoch ended is stored by its retry": func(c *cluster) {
			c.slowDisk(0, time.Millisecond)
			for sequence := range int32(40) { // raft chooses at random whether to store the batch while it stops.
				c.must(0, -1, "wakes raft")
				c.send("being written")
				duplicate := c.queue(c.batch(idempotent(sequence), "queued"), c.batch(idempotent(sequence), "queued"))
				c.elect(0, 0, 1, 2)
				_, err := duplicate.Result()
				c.want("the error of its queued duplicate", err, replication.ErrNotLeader)
				a, err := c.outcome(c.queue(c.batch(idempotent(sequence), "queued")), -1)
				if n := strings.Count(c.contents(0), "queued"); err != nil || n != int(sequence)+1 {
					c.t.Fatalf("the retry got offset %d and error %v; the log has %d of %d batches", a.Base, err, n, sequence+1)
				}
			}
		},
	})
}

// stateAfter ends all brokers, and returns the state in which one of them starts without a leader.
func (c *cluster) stateAfter(end func(int32), id int32) replication.State {
	synctest.Wait()
	for _, each := range c.ids() {
		end(each)
	}
	c.start(id)
	c.elect(-1)
	return c.stateOf(id)
}

func TestFlushes(t *testing.T) {
	tests := map[string]func(c *cluster){}
	for _, row := range []struct {
		settings replication.Settings
		kept     int
	}{
		{replication.Settings{}, 0},
		{replication.Settings{FlushMessages: 1}, 6},
		{replication.Settings{FlushMessages: 4}, 4},
		{replication.Settings{FlushMessages: 5}, 6},
		{replication.Settings{FlushMessages: 7}, 0},
		{replication.Settings{FlushMs: time.Hour.Milliseconds()}, 4},
	} {
		for id := range int32(2) {
			rule := fmt.Sprintf("flush.messages=%d and flush.ms=%d on broker %d", row.settings.FlushMessages, row.settings.FlushMs, id)
			tests[rule] = func(c *cluster) {
				c.configure(row.settings)
				for range 3 {
					c.must(0, -1, "a", "b")
					time.Sleep(31 * time.Minute) // The brokers look every 30 minutes.
				}
				c.want("the records that survive a power cut", c.stateAfter(c.powerOff, id).LogEndOffset, row.kept)
			}
		}
	}
	rules(t, tests)
}
