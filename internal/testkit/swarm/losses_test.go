package swarm

import (
	"fmt"
	"maps"
)

// These checks hold whatever has been lost. Like those of judge_test.go, they use the model without its lock.

// judgeAfterLosses checks that the replicas agree. It first ends the transactions whose markers are lost.
func (r *run) judgeAfterLosses() {
	if r.on[transactions] {
		sleep(2 * int(transactionTimeout.Milliseconds()))
		for _, p := range data {
			r.eventually("a transaction cannot be aborted", func() error { return r.abortOpenTransactions(p) })
		}
	}
	for _, p := range r.on.partitions() {
		r.eventually("replicas do not settle", func() error { return r.caughtUp(p) })
	}
	for _, p := range data {
		s := r.state(p)
		leader := r.read(s.Leader, p, readUncommitted)
		for _, broker := range s.Replicas {
			r.compareViews(p, leader, r.read(broker, p, readUncommitted))
		}
	}
}

func (r *run) compareViews(p partition, a, b view) {
	all := maps.Clone(a.records)
	maps.Copy(all, b.records)
	for offset := range all {
		mayBeRemoved := r.on[compaction] || offset < max(a.start, b.start)
		inBoth := a.has(offset) && b.has(offset)
		if mayBeRemoved && !inBoth {
			continue
		}
		if a.records[offset] != b.records[offset] {
			r.fail("replicas differ", "offset %d of %v is %v on broker %d, and %v on broker %d",
				offset, p, a.records[offset], a.broker, b.records[offset], b.broker)
		}
	}
}

// A fate is what has become of an acknowledged record.
type fate int

const (
	// kept records are in the log, or their transaction has promised nothing.
	kept fate = iota
	lost
	// unknown records are gone, but may have been removed on purpose, or may never have been promised.
	unknown
)

// identity is what tells a record from all others. A retry can have another offset, but tombstones have no id.
func (s stored) identity() stored {
	if s.id != 0 {
		s.offset = 0
	}
	return s
}

// fates decides what has become of the acknowledged records of a partition, by their identities.
func (r *run) fates(p partition) map[stored]fate {
	v := r.read(r.state(p).Leader, p, readCommitted)
	served := map[stored]bool{}
	newest := map[string]int64{} // offsets by key
	for offset, one := range v.records {
		served[stored{one, offset}.identity()] = true
		newest[one.key] = max(newest[one.key], offset)
	}
	for _, one := range r.model.acknowledged[p] { // A record that has replaced others may be lost itself.
		newest[one.key] = max(newest[one.key], one.offset)
	}
	fates := map[stored]fate{}
	for _, one := range r.model.acknowledged[p] {
		compactedAway := r.on[compaction] && (newest[one.key] > one.offset || r.tombstoned[one.key])
		switch {
		case served[one.identity()], one.txn != 0 && r.model.outcomes[one.txn] == notCommitted:
			fates[one.identity()] = kept
		case one.txn != 0 && !r.model.confirmed[one.txn], one.offset < v.start, compactedAway:
			fates[one.identity()] = unknown
		case r.opened.After(r.began) && one.ms <= r.opened.UnixMilli(): // An earlier cluster may have acknowledged it.
			fates[one.identity()] = unknown
		default:
			fates[one.identity()] = lost
		}
	}
	return fates
}

// judgeAudit checks that the audit names the records that are lost, once each, and no others.
func (r *run) judgeAudit() {
	fates := map[partition]map[stored]fate{data[0]: r.fates(data[0]), data[1]: r.fates(data[1])}
	report := r.cluster().Audit().Only(topic)
	named := 0
	for _, f := range report.Lost() {
		p := data[f.Partition]
		if int64(len(f.All)) != f.Count && f.Producer != nil && f.Producer.ClientID != "" {
			r.fail("the audit miscounts", "it counts %d lost records of %v, and names %d\n%v", f.Count, p, len(f.All), report)
		}
		for _, shown := range f.All {
			one := stored{parseRecord([]byte(shown.Key), []byte(shown.Value), shown.Time), shown.Offset}
			if fates[p][one.identity()] == kept {
				r.fail("the audit names a record that is not lost, or names it twice", "%v of %v: %s\n%v", one, p, f.Cause, report)
			}
			delete(fates[p], one.identity())
			named++
		}
		r.paths.takeLoss(f)
	}
	exact := r.on[unclean] && named > 0
	for p, of := range fates {
		for one, is := range of {
			if is == lost {
				r.fail("the audit misses a lost record", "%v of %v\n%v", one.record, p, report)
			}
			exact = exact && is == kept
		}
	}
	if exact {
		r.paths.take(exactAudit)
	}
}

func (s stored) String() string { return fmt.Sprintf("%v at offset %d", s.record, s.offset) }
