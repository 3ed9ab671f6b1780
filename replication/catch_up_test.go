package replication_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/internal/testkit/allocated"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/replication/fabric"
)

// In these tests, broker 2 copies a backlog from broker 0.

// messageLog notes how many batches of a backlog each message has.
type messageLog struct {
	replication.Caller
	mu      sync.Mutex
	batches []int
}

func (l *messageLog) record(m *replication.ManagerConfig) {
	if m.Broker == 0 {
		l.Caller, m.Call = m.Call, l
	}
}

func (l *messageLog) Call(ctx context.Context, to fabric.Node, msg any) (any, error) {
	const small = 1000 // Batches up to this size are not from a backlog.
	if entries := replication.EntriesOf(msg); to.ID == 2 && len(entries) > 0 && len(entries[0].Data) > small {
		l.mu.Lock()
		l.batches = append(l.batches, len(entries))
		l.mu.Unlock()
	}
	return l.Caller.Call(ctx, to, msg)
}

func (l *messageLog) backlog() []int {
	synctest.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.batches
}

// interrupt cuts broker 2 off while a message is on its way, so that all later batches wait behind that one.
func (c *cluster) interrupt() {
	c.must(0, -1, "copied")
	c.cutOff(2)
	c.send("on its way")
}

// fallBehind is interrupt, and keeps broker 2 out of the ISR.
func (c *cluster) fallBehind() (release func()) {
	c.interrupt()
	c.fence(2)
	c.setISR(0, 1)
	return func() {
		c.fabric.Heal()
		synctest.Wait()
	}
}

// backlog appends n batches of exactly that size. All have the same key.
func (c *cluster) backlog(n, bytes int) {
	batch := func(valueBytes int) log.Batch {
		return c.build(plain(), log.Record{Timestamp: 1000, Key: []byte("k"), Value: []byte(strings.Repeat("v", valueBytes))})
	}
	overhead := len(batch(bytes).Raw) - bytes
	for range n {
		<-c.queue(batch(bytes - overhead)).Stored()
	}
	synctest.Wait()
}

func TestSizeOfMessages(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		inSync bool
		bytes  int
		want   string
	}{
		{false, fetchMaxBytes / 2, "[2 1]"},
		{false, fetchMaxBytes/2 + 1, "[1 1 1]"},
		{false, 2 * fetchMaxBytes, "[1 1 1]"},
		{true, replication.InSyncMaxBytes / 2, "[2 1]"},
		{true, replication.InSyncMaxBytes/2 + 1, "[1 1 1]"},
	} {
		var sent messageLog
		inBubble(t, func(_ *testing.T, c *cluster) {
			if test.inSync {
				c.interrupt()
			} else {
				c.fallBehind()
			}
			c.backlog(3, test.bytes)
			c.fabric.Heal()
			c.want(fmt.Sprintf("the batches of each message for %+v", test), sent.backlog(), test.want)
		}, sent.record)
	}
}

// The leader's read and the follower's write each allocate a batch once.
func TestALeaderReadsEachBatchOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, c *cluster) {
		const batches, bytes = 16, 600_000
		c.fallBehind()
		c.backlog(batches, bytes)
		c.crash(0) // empties its cache
		c.start(0)
		c.elect(0, 0, 1)
		synctest.Wait()
		got := allocated.Bytes(func() {
			c.fabric.Heal()
			synctest.Wait()
		})
		c.want("the follower's log end", c.stateOf(2).LogEndOffset, c.stateOf(0).LogEndOffset)
		if times := float64(got) / (batches * bytes); times > 2.7 {
			t.Errorf("the copy has allocated %.1f times its size, want about 2", times)
		}
	})
}

func TestTheLogChangesDuringAThrottledCopy(t *testing.T) {
	during := func(change func(*replication.Replica) error, wantBatches int) func(*cluster) {
		return func(c *cluster) {
			release := c.fallBehind()
			c.backlog(5, 600_000) // at the offsets 2 to 6
			c.configure(replication.Settings{LeaderThrottle: replication.Throttle{On: true, BytesPerSecond: 1000}})
			release()
			c.want("the follower's log end during the pause", c.stateOf(2).LogEndOffset, 3)
			c.want("the error of the change", change(c.replica(0)), nil)
			time.Sleep(time.Minute)
			c.want("the follower's log end", c.stateOf(2).LogEndOffset, 7)
			c.want("the follower's batches", c.replica(2).Log().Size()/600_000, wantBatches)
			c.waitSame()
		}
	}
	deleteBelow := func(offset int64) func(*replication.Replica) error {
		return func(r *replication.Replica) error { return r.RaiseLogStart(offset) }
	}
	rules(t, map[string]func(*cluster){
		"the copied batches are deleted": during(deleteBelow(3), 4),
		"the next batch is deleted":      during(deleteBelow(4), 3),
		"later batches are deleted":      during(deleteBelow(6), 1),
		"all batches are deleted":        during(deleteBelow(7), 0),
		"the next batches are compacted": during(func(r *replication.Replica) error {
			_, err := r.Log().Compact(log.Compaction{Now: time.Now(), SegmentBytes: fetchMaxBytes, Bound: 7})
			return err
		}, 3),
	})
}
