package swarm

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
)

// The checks of this file run while the cluster is healthy and no worker runs. So they use the
// model without its lock.

// judge compares a repaired cluster with the model.
func (r *run) judge() {
	if r.on[recreation] {
		r.recreator.judge()
	}
	if r.on[unclean] {
		r.judgeAfterLosses()
		return
	}
	if r.on[transactions] {
		r.eventually("a transaction does not complete", r.transactionsComplete)
	}
	for _, p := range r.on.partitions() {
		r.eventually("replicas do not settle", func() error { return r.settled(p) })
	}
	r.judgeOffsets()
	for _, p := range data {
		r.judgeLogs(p, r.state(p).Replicas...)
	}
	if r.on[share] {
		r.judgeShareGroup()
	}
}

// letEachReplicaLead shows what each replica would make of its log.
func (r *run) letEachReplicaLead() {
	for _, p := range r.on.partitions() {
		s := r.state(p)
		for _, broker := range s.Replicas {
			if broker == s.Leader {
				continue
			}
			r.lead(p, broker)
			switch p {
			case consumerOffsets:
				r.judgeOffsets()
			case transactionState:
				r.eventually("a transaction is open again", r.transactionsComplete)
			case shareState:
				r.judgeShareGroup()
			default:
				r.judgeLogs(p, broker)
			}
		}
	}
}

func (r *run) lead(p partition, broker int32) {
	r.tell(p, "let %d lead", broker)
	r.must(accident.Move(r.cluster(), accident.Target{Topic: p.topic, Partition: p.number}, broker))
}

func (r *run) transactionsComplete() error {
	delete(r.inspector.leaders, transactionState) // another broker would list nothing
	a, err := r.inspector.ask(transactionState, &kmsg.ListTransactionsRequest{StateFilters: []string{"Ongoing", "PrepareCommit", "PrepareAbort"}})
	if err != nil {
		return err
	}
	if open := a.(*kmsg.ListTransactionsResponse).TransactionStates; len(open) > 0 {
		return fmt.Errorf("%s is in state %s", open[0].TransactionalID, open[0].TransactionState)
	}
	return nil
}

// caughtUp checks that all replicas are in sync, and have committed all their records.
func (r *run) caughtUp(p partition) error {
	s := r.state(p)
	for _, l := range s.Logs {
		if !slices.Contains(s.ISR, l.Broker) || l.LogEnd != s.HighWatermark || l.HighWatermark != s.HighWatermark {
			return fmt.Errorf("broker %d is behind: %s", l.Broker, describe(s))
		}
	}
	return nil
}

// settled checks that all replicas have caught up, and that none knows an open transaction.
func (r *run) settled(p partition) error {
	if err := r.caughtUp(p); err != nil {
		return err
	}
	s := r.state(p)
	for _, l := range s.Logs {
		got, _, err := r.inspector.fetch(l.Broker, p, l.HighWatermark, readCommitted)
		if err != nil {
			return fmt.Errorf("broker %d cannot be read: %w: %s", l.Broker, err, describe(s))
		}
		if got.LastStableOffset != got.HighWatermark {
			return fmt.Errorf("a transaction hangs at offset %d on broker %d: %s", got.LastStableOffset, l.Broker, describe(s))
		}
	}
	return nil
}

func (r *run) judgeOffsets() {
	for p, acknowledged := range r.model.offsets {
		// A commit that got an error may have taken effect.
		if got := r.stableOffset(p); got < acknowledged {
			r.fail("a committed offset is lost", "%v is %d, but %d was acknowledged", p, got, acknowledged)
		}
	}
	for p, written := range r.model.written {
		got := r.stableOffset(p)
		if got >= 0 {
			r.model.learnCommit(fmt.Sprint("it is the offset of ", p), got)
		}
		for _, txn := range written {
			if txn > got && r.model.isCommitted(txn) {
				r.fail("the offset of a committed transaction is lost", "%v is %d, not %d", p, got, txn)
			}
		}
	}
}

func (r *run) stableOffset(p position) (offset int64) {
	r.eventually("an offset is not stable", func() (err error) {
		if offset, err = r.inspector.fetchOffset(p); err != nil {
			return fmt.Errorf("%v: %w", p, err)
		}
		return nil
	})
	return offset
}

// A view is what a replica serves.
type view struct {
	broker  int32
	start   int64
	records map[int64]record // by offset
}

func (v view) has(offset int64) bool {
	_, has := v.records[offset]
	return has
}

func (r *run) read(broker int32, p partition, isolation int8) view {
	v := view{broker: broker}
	r.eventually("a replica cannot be read", func() error {
		log := r.state(p).Log(broker)
		v.start = log.LogStart
		v.records = map[int64]record{}
		for next := log.LogStart; next < log.LogEnd; {
			got, after, err := r.inspector.fetch(broker, p, next, isolation)
			if err != nil {
				return fmt.Errorf("broker %d, offset %d of %v: %w", broker, next, p, err)
			}
			if after == next && r.mayEndInGap(got, log.LogEnd, isolation) {
				break
			}
			if after == next {
				return fmt.Errorf("broker %d serves nothing at offset %d of %v", broker, next, p)
			}
			for _, served := range got.Records {
				v.records[served.Offset] = parseRecord(served.Key, served.Value, served.Timestamp)
			}
			next = after
		}
		return nil
	})
	return v
}

// mayEndInGap reports whether an empty response can mean that the last offsets of a log have no records. As in Kafka,
// an unclean election can truncate a replica to the end of records that it has compacted away.
func (r *run) mayEndInGap(got kgo.FetchPartition, end int64, isolation int8) bool {
	visibleEnd := got.HighWatermark
	if isolation == readCommitted {
		visibleEnd = got.LastStableOffset
	}
	return r.on[unclean] && r.on[compaction] && visibleEnd == end
}

// judgeLogs reads all replicas first: each may reveal that a transaction is committed.
func (r *run) judgeLogs(p partition, replicas ...int32) {
	var views []view
	for _, broker := range replicas {
		views = append(views, r.read(broker, p, readCommitted))
	}
	for _, v := range views {
		r.judgeView(p, v)
	}
	r.judgeDuplicates(p, views[0].start)
}

// judgeView checks that a replica lacks only records that it may have removed.
func (r *run) judgeView(p partition, v view) {
	log := r.model.logs[p]
	replaced := map[string]bool{} // keys with a newer record
	expired := map[string]bool{}  // keys whose newer tombstone is gone
	for _, offset := range slices.Backward(slices.Sorted(maps.Keys(log))) {
		one := log[offset]
		if one.txn != 0 && r.model.outcomes[one.txn] != committed {
			continue
		}
		switch {
		case v.has(offset):
			if expired[one.key] {
				r.fail("a deleted key is back", "broker %d serves %v at offset %d of %v", v.broker, one, offset, p)
			}
		case offset < r.model.deleted[p] && offset < v.start:
		case r.on[compaction] && replaced[one.key]:
			r.paths.take(compacted)
		case r.on[expiry] && one.id == 0:
			expired[one.key] = true
			r.paths.take(tombstoneExpired)
		case r.on[retention] && offset < v.start && time.Since(time.UnixMilli(one.ms)) >= retentionTime:
			r.paths.take(retained)
		default:
			r.fail("a committed record is lost", "broker %d starts at %d, and lacks %v at offset %d of %v", v.broker, v.start, one, offset, p)
		}
		replaced[one.key] = true
	}
}

// judgeDuplicates checks that no record is stored twice. Replicas forget the batches below the log start.
func (r *run) judgeDuplicates(p partition, start int64) {
	offsets := map[int64]int64{}
	for offset, one := range r.model.logs[p] {
		if one.id == 0 || offset < start {
			continue
		}
		if other, twice := offsets[one.id]; twice {
			r.fail("a record is stored twice", "%v is at offsets %d and %d of %v", one, other, offset, p)
		}
		offsets[one.id] = offset
	}
}
