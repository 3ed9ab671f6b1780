package proxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/log"
)

// Read calls fn for the batches of a partition that have offsets from one to another, the latter
// excluded: also for those of open and aborted transactions, and for their markers. It waits for
// records that are not committed yet, and follows the partition's leader, until ctx ends. Offsets
// that are below the log start, or that were compacted, are left out.
func (p *Proxy) Read(ctx context.Context, topic string, partition int32, from, to int64, fn func(*log.Batch) error) error {
	r := reading{proxy: p, topic: topic, partition: partition, leader: -1, next: from}
	return r.run(ctx, to, fn)
}

// ReadCommitted does the same as a consumer with isolation.level=read_committed: fn gets neither
// markers nor batches of aborted transactions, and open transactions are waited for.
func (p *Proxy) ReadCommitted(ctx context.Context, topic string, partition int32, from, to int64, fn func(*log.Batch) error) error {
	r := reading{proxy: p, topic: topic, partition: partition, committed: true, leader: -1, next: from}
	return r.run(ctx, to, fn)
}

// reading is the state of a consumer.
type reading struct {
	proxy     *Proxy
	topic     string
	partition int32
	committed bool
	leader    int32 // or the replica that it prefers; -1 if it has to be found
	next      int64 // the offset to continue with
}

func (r *reading) run(ctx context.Context, to int64, fn func(*log.Batch) error) error {
	for r.next < to {
		var a *kmsg.FetchResponseTopicPartition
		err := r.proxy.Await(ctx, fmt.Sprintf("records of %s/%d at offset %d", r.topic, r.partition, r.next), func(ctx context.Context) (err error) {
			a, err = r.fetch(ctx)
			return err
		})
		if err != nil {
			return err
		}
		end := a.HighWatermark
		if r.committed {
			end = a.LastStableOffset
		}
		if len(a.RecordBatches) == 0 && end >= to {
			return nil // the last ones were compacted
		}
		if err := r.pass(a, to, fn); err != nil {
			return err
		}
	}
	return nil
}

// readWaitMs is how long a request waits for new records.
const readWaitMs = 500

// fetch asks the leader for the next batches.
func (r *reading) fetch(ctx context.Context) (*kmsg.FetchResponseTopicPartition, error) {
	if r.leader < 0 {
		m, err := r.proxy.partition(ctx, r.topic, r.partition)
		if err != nil {
			return nil, err
		}
		if m.Leader < 0 {
			return nil, kerr.LeaderNotAvailable
		}
		r.leader = m.Leader
	}
	q := fetched.Request(r.topic, r.partition, r.next)
	q.MaxWaitMillis = readWaitMs
	q.MinBytes = 1
	if r.committed {
		q.IsolationLevel = 1
	}
	resp, err := engine.AskOnce[*kmsg.FetchResponse](ctx, r.proxy.Asker(r.leader), q)
	if errors.Is(err, kerr.OffsetOutOfRange) {
		start, err := r.proxy.offset(ctx, r.leader, r.topic, r.partition, offsetSpec{time: fetched.Earliest, replica: fetched.Consumer})
		r.next = max(r.next, start)
		return nil, cmp.Or(err, errOutOfRange)
	}
	if err != nil {
		r.leader = -1
		return nil, err
	}
	a := &resp.Topics[0].Partitions[0]
	if len(a.RecordBatches) == 0 && a.PreferredReadReplica >= 0 {
		r.leader = a.PreferredReadReplica
		return nil, errRedirected
	}
	if len(a.RecordBatches) == 0 && resp.ThrottleMillis > 0 {
		return nil, errThrottled
	}
	return a, nil
}

// The reasons to fetch again.
var (
	errOutOfRange = errors.New("the offset is out of range")
	errRedirected = errors.New("the leader names another replica to read from")
	errThrottled  = errors.New("the cluster throttles requests")
)

// pass calls fn for the batches of an answer.
func (r *reading) pass(a *kmsg.FetchResponseTopicPartition, to int64, fn func(*log.Batch) error) error {
	if err := fetched.Check(a.RecordBatches); err != nil {
		return fmt.Errorf("proxy: read %s/%d at offset %d: %w", r.topic, r.partition, r.next, err)
	}
	aborting := map[int64]bool{} // by producer id
	for b := range fetched.Batches(a.RecordBatches) {
		end := fetched.NextOffset(&b)
		wanted := end > r.next && b.BaseOffset < to
		r.next = max(r.next, end)
		if !wanted {
			continue
		}
		if r.committed && !isCommitted(&b, a, aborting) {
			continue
		}
		if err := fn(&b); err != nil {
			return err
		}
	}
	return nil
}

// isCommitted reports whether a batch has records for a consumer. aborting are the producers whose
// transactions were aborted, as of the batch before.
func isCommitted(b *log.Batch, a *kmsg.FetchResponseTopicPartition, aborting map[int64]bool) bool {
	a.AbortedTransactions = slices.DeleteFunc(a.AbortedTransactions, func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
		begun := t.FirstOffset <= b.BaseOffset+int64(b.LastOffset)
		if begun {
			aborting[t.ProducerID] = true
		}
		return begun
	})
	if b.Control() {
		delete(aborting, b.ProducerID)
		return false
	}
	return !b.Transactional() || !aborting[b.ProducerID]
}
