package replication_test

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
)

// transactional returns a batch of producer 7.
func (c *cluster) transactional(sequence int32, values ...string) log.Batch {
	return c.batch(log.BatchOptions{ProducerID: 7, BaseSequence: sequence, Transactional: true}, values...)
}

// abort returns a marker of producer 7.
func (c *cluster) abort() log.Batch {
	return c.build(log.BatchOptions{ProducerID: 7, BaseSequence: -1, Transactional: true, Control: true}, log.MarkerRecord(0, false))
}

// queue gives batches to broker 0, and returns the append of the last one.
func (c *cluster) queue(batches ...log.Batch) (last *replication.Pending) {
	c.t.Helper()
	for _, b := range batches {
		var err error
		if last, err = c.replica(0).Append(b, -1); err != nil {
			c.t.Fatal(err)
		}
	}
	return last
}

func TestLastStableOffsetIsNeverBelowTheLogStart(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		c.queue(c.transactional(0, "open"))
		c.must(0, -1, "a", "b")
		if _, err := c.replica(0).DeleteRecords(t.Context(), 2); err != nil {
			t.Fatal(err)
		}
		for _, id := range c.ids() {
			if got := c.replica(id).State().LastStable; got != 2 {
				t.Errorf("the last stable offset of broker %d is %d, want the log start 2", id, got)
			}
		}
	})
}

func TestRecordsThatAreDeletedDuringAReadStayAborted(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, 1)
	r, large := c.replica(0), strings.Repeat("v", 1<<20) // copying it takes longer than deleting it
	for round := range int32(20) {
		from := r.State().LogEndOffset
		if _, err := c.outcome(c.queue(c.transactional(round, large), c.abort()), -1); err != nil {
			t.Fatal(err)
		}
		var reader sync.WaitGroup
		reading := make(chan struct{})
		reader.Go(func() {
			close(reading)
			q := replication.ReadRequest{Offset: from, MaxBytes: 2 << 20, Isolation: replication.ReadCommitted, LeaderEpoch: -1, LastEpoch: -1}
			for got, err := r.Read(q); err == nil; got, err = r.Read(q) {
				if len(got.Records) > 0 && len(got.Aborted) == 0 {
					t.Errorf("the aborted record %d is served as committed", from)
				}
			}
		})
		<-reading // On a busy machine, the deletion would otherwise end before the first read.
		if err := r.RaiseLogStart(from + 2); err != nil {
			t.Fatal(err)
		}
		reader.Wait()
	}
}

// The producer always has something queued, so its first batch is known only from the queue.
func TestDuplicateBehindManyMarkers(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		c.must(0, -1, "a")
		c.change(func(*replication.Assignment) {
			c.disk = func(int32) error { time.Sleep(time.Millisecond); return nil }
		})
		stored := c.queue(c.transactional(0, "b"))
		for range 10 {
			synctest.Wait()
			next := c.queue(c.abort())
			<-stored.Stored()
			stored = next
		}
		if a, err := c.outcome(c.queue(c.transactional(0, "b")), -1); err != nil || !a.Duplicate || a.Base != 1 {
			t.Errorf("%+v, %v, want a duplicate of offset 1", a, err)
		}
	})
}

func TestAReadListsOnlyItsOwnAbortedTransactions(t *testing.T) {
	t.Parallel()
	inBubble(t, func(_ *testing.T, c *cluster) {
		for sequence := range int32(4) {
			c.queue(c.transactional(sequence, "a"), c.abort())
		}
		synctest.Wait()
		batch, marker := len(c.transactional(0, "a").Raw), len(c.abort().Raw)
		for maxBytes, want := range map[int]string{
			batch:                "[{7 2 3}]",
			2*batch + marker - 1: "[{7 2 3}]",
			2*batch + marker:     "[{7 2 3} {7 4 5}]",
		} {
			q := replication.ReadRequest{Offset: 2, MaxBytes: maxBytes, Isolation: replication.ReadCommitted, LeaderEpoch: -1, LastEpoch: -1}
			got, err := c.replica(0).Read(q)
			c.want("the error", err, nil)
			c.want("the aborted transactions", got.Aborted, want)
		}
	})
}
