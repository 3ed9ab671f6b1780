package audit

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"maps"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/minikafka/minikafka/log"
)

// evidence is what is known of a topic when a report is made. It shares nothing that changes with the ledger.
type evidence struct {
	name       string
	logs       Logs
	report     *draft
	seed       maphash.Seed
	partitions map[int32]*partitionEvidence
	// attempts are the batches that the ledger remembers, in the order of their responses.
	attempts []*resolvedAttempt
	// overflowed is set if the ledger has forgotten failed attempts.
	overflowed  bool
	outside     bool  // see [Ledger.Outside]
	extraCopies int64 // copies of messages beyond their first
}

// partitionEvidence is the evidence of a partition.
type partitionEvidence struct {
	partitionLedger
	attempts []*resolvedAttempt
	consumed []consumed
	copies   []Copy // if it has no leader
	// countedElsewhere are acknowledged records that may be gone without a loss, because another attempt of their message counts.
	countedElsewhere map[position]bool
	// readFrom is the offset from which on the log shows all that was stored.
	readFrom int64
}

// position is where a record was stored.
type position struct {
	epoch  int32
	offset int64
}

// resolvedAttempt is an attempt at the time of the report.
type resolvedAttempt struct {
	attempt
	// partition hides the field of attempt, which must not be read without the ledger's lock.
	partition *partitionEvidence
	// uncommitted is set if its transaction is not known to be committed, and maybeCommitted if it may be.
	uncommitted, maybeCommitted bool
	commit                      *failedCommit // nil unless its producer has asked for a commit that is not known to be done
	abortedByProducer           bool          // its producer has aborted its transaction
	// falseDuplicate is set if the broker took it for an earlier batch that has other records.
	falseDuplicate  bool
	hadLaterBatches bool // it failed, and other batches came before it was sent again
	foundInLog      bool // it was found in the log
}

// inLog reports whether the i-th record is in the log, or was deleted from it on purpose.
func (a *resolvedAttempt) inLog(i int) bool {
	if a.first < 0 || a.falseDuplicate {
		return false // It was never stored.
	}
	return a.foundInLog || a.first+int64(i) < a.partition.survivingEnd(a.epoch)
}

// records decodes the batch. One that cannot be decoded has none: no broker would store it.
func (a *resolvedAttempt) records() []log.Record {
	records, err := log.Records(a.batch, maxDecodedBytes)
	if err != nil && a.first >= 0 {
		a.partition.readFrom = math.MaxInt64 // it is too large
	}
	return records
}

// collect copies what the ledger knows, by topic. The caller holds mu.
func (l *Ledger) collect(logs Logs, r *draft) map[log.TopicID]*evidence {
	all := map[log.TopicID]*evidence{}
	for id, p := range l.partitions {
		e := all[id.Topic]
		if e == nil {
			e = &evidence{name: p.topic, logs: logs, report: r, seed: l.seed, partitions: map[int32]*partitionEvidence{}}
			e.overflowed = l.journal.overflowed
			e.outside = l.Outside
			all[id.Topic] = e
		}
		c := &partitionEvidence{partitionLedger: *p, consumed: l.consumed(p), countedElsewhere: map[position]bool{}}
		c.acked = slices.DeleteFunc(slices.Clone(p.acked), func(r offsetRange) bool { return r.txn.uncommitted() })
		slices.SortFunc(c.acked, byOffset)
		if slices.ContainsFunc(p.acked, func(r offsetRange) bool { return r.txn.failed() && r.txn.forgotten }) {
			r.Omit("aborted transactions in "+p.topic, fmt.Sprintf("only the last %d MiB of records are remembered", recentBytes>>20))
		}
		c.lost = p.losses()
		c.epochEnds = maps.Clone(p.epochEnds)
		e.partitions[id.Partition] = c
	}
	for _, a := range slices.Concat(l.journal.kept, l.journal.recent) {
		e := all[a.partition.id.Topic]
		resolved := &resolvedAttempt{attempt: *a, partition: e.partitions[a.partition.id.Partition], uncommitted: a.txn.uncommitted()}
		resolved.hadLaterBatches = a.failure != nil && a.failure.following > 0
		resolved.maybeCommitted = resolved.uncommitted && a.txn.unsure && !a.txn.ended
		resolved.commit = a.txn.failedCommit()
		resolved.abortedByProducer = resolved.uncommitted && a.txn.ended
		e.attempts = append(e.attempts, resolved)
		resolved.partition.attempts = append(resolved.partition.attempts, resolved)
	}
	return all
}

// hash identifies the key, value and headers of a record.
func (e *evidence) hash(r *log.Record) uint64 {
	h := mix(maphash.Bytes(e.seed, r.Key), maphash.Bytes(e.seed, r.Value))
	for _, x := range r.Headers {
		h = mix(mix(h, maphash.String(e.seed, x.Key)), maphash.Bytes(e.seed, x.Value))
	}
	return h
}

func mix(h, next uint64) uint64 { return h*0x9e3779b97f4a7c15 + next }

// digest identifies the records of a batch, however they are compressed.
func (e *evidence) digest(b *log.Batch) (h uint64) {
	records, _ := log.Records(*b, maxDecodedBytes) // none, if they are invalid
	for i := range records {
		h = mix(h, e.hash(&records[i]))
	}
	return h
}

// storedAttempts returns the attempts that have put records into the log, by their first offsets.
func (p *partitionEvidence) storedAttempts() map[int64]*resolvedAttempt {
	stored := map[int64]*resolvedAttempt{}
	for _, a := range p.attempts {
		if a.inLog(0) && (stored[a.first] == nil || !a.duplicate) {
			stored[a.first] = a
		}
	}
	return stored
}

// read looks in the log for the attempts whose offsets are unknown. It calls other for each batch from a time on
// that the journal does not have, with its producer if the ledger still knows that.
func (e *evidence) read(p *partitionEvidence, since time.Time, other func(*resolvedAttempt)) {
	stored := p.storedAttempts()
	sought := map[uint64][]*resolvedAttempt{} // by search key
	for _, a := range p.attempts {
		if a.offsetUnknown && a.first < 0 {
			key := e.searchKey(&a.batch)
			sought[key] = append(sought[key], a)
		}
	}
	e.scan(p, since, func(b *log.Batch) {
		a := stored[b.BaseOffset]
		r := p.rangeAt(b.BaseOffset)
		// An acknowledged batch belongs to a forgotten attempt, or to an earlier cluster, unless neither is possible.
		unexplained := r == nil || (p.forgotAt.IsZero() && r.conn != nil)
		// Several attempts of an idempotent producer can be one batch of the log.
		mayBeSought := (a == nil && unexplained) || b.ProducerID >= 0
		if len(sought) > 0 && mayBeSought {
			a = cmp.Or(e.locate(sought[e.searchKey(b)], b), a)
		}
		if a != nil {
			a.uncommitted = a.uncommitted && !a.maybeCommitted // it was not aborted
			return
		}
		a = &resolvedAttempt{attempt: attempt{batch: *b, epoch: b.LeaderEpoch, first: b.BaseOffset}, partition: p, foundInLog: true}
		if r != nil && r.conn != nil {
			a.producer = r.producer
			a.conn = r.conn
			a.arrivedAt = r.since
			a.respondedAt = r.since
		}
		other(a)
	})
}

// scan calls fn for the batches of the log from a time on, and notes how much the log still shows.
func (e *evidence) scan(p *partitionEvidence, since time.Time, fn func(*log.Batch)) {
	each := func(b *log.Batch) error {
		fn(b)
		return nil
	}
	deleted := e.logs.Partitions(p.id.Topic) == 0
	if deleted || e.logs.Read(p.id, since, each) != nil {
		p.readFrom = math.MaxInt64
		return
	}
	if files, ok := e.logs.(Files); ok {
		p.readFrom = max(p.readFrom, e.whole(p, files))
	}
}

// searchKey is the same for a batch that was sent and for its copy in the log. Compaction changes the
// records, so it can only be found afterwards if it has a sequence number.
func (e *evidence) searchKey(b *log.Batch) uint64 {
	if b.ProducerID < 0 {
		return e.digest(b)
	}
	return mix(mix(uint64(b.ProducerID), uint64(b.ProducerEpoch)), uint64(b.BaseSequence))
}

// locate returns one of equal attempts that can be a batch of the log, and notes its position.
func (e *evidence) locate(equal []*resolvedAttempt, b *log.Batch) (found *resolvedAttempt) {
	for _, a := range equal {
		if a.first >= 0 || !e.storedAs(&a.batch, b) {
			continue
		}
		a.epoch = b.LeaderEpoch
		a.first = b.BaseOffset
		a.foundInLog = true
		found = a
		if b.ProducerID < 0 {
			break // Without idempotence, other attempts have other offsets.
		}
	}
	return found
}

// storedAs reports whether a batch that was sent matches one in the log that has the same search key.
func (e *evidence) storedAs(sent, stored *log.Batch) bool {
	if sent.ProducerID != stored.ProducerID || sent.ProducerEpoch != stored.ProducerEpoch {
		return false
	}
	if stored.ProducerID < 0 {
		return stored.LogAppendTime() || sent.BaseTimestamp == stored.BaseTimestamp
	}
	sameSequences := sent.BaseSequence == stored.BaseSequence && sent.NumRecords == stored.LastOffset+1
	return sameSequences && e.hasOnlyRecordsOf(stored, sent)
}

// hasOnlyRecordsOf reports whether each record that compaction has left in a stored batch was sent at its position.
func (e *evidence) hasOnlyRecordsOf(stored, sent *log.Batch) bool {
	left, _ := log.Records(*stored, maxDecodedBytes) // none, if they are too large
	all, _ := log.Records(*sent, maxDecodedBytes)
	for _, r := range left {
		i := r.Offset - stored.BaseOffset
		if i < 0 || i >= int64(len(all)) {
			return false
		}
		sameTime := stored.LogAppendTime() || r.Timestamp == all[i].Timestamp
		if !sameTime || e.hash(&r) != e.hash(&all[i]) {
			return false
		}
	}
	return true
}

// findFalseDuplicates marks the attempts that were acknowledged in the place of other records.
func (e *evidence) findFalseDuplicates(p *partitionEvidence) {
	first := map[position]*resolvedAttempt{}
	for _, a := range p.attempts {
		if at := (position{a.epoch, a.first}); a.first >= 0 && !a.duplicate && first[at] == nil {
			first[at] = a
		}
	}
	for _, a := range p.attempts {
		f := first[position{a.epoch, a.first}]
		if f == nil || a.batch.ProducerID < 0 {
			continue
		}
		sameSequence := f.producerEpoch() == a.producerEpoch() && f.batch.BaseSequence == a.batch.BaseSequence
		if sameSequence && f.batch.CRC != a.batch.CRC {
			a.falseDuplicate = e.digest(&f.batch) != e.digest(&a.batch)
		}
	}
}

// rangeAt returns the acknowledged range with an offset, or nil.
func (p *partitionEvidence) rangeAt(offset int64) *offsetRange {
	i := sort.Search(len(p.acked), func(i int) bool { return p.acked[i].last >= offset })
	if i == len(p.acked) || p.acked[i].first > offset {
		return nil
	}
	return &p.acked[i]
}

// contents returns the remembered records at some places, each once.
func (p *partitionEvidence) contents(wanted func(epoch int32, first, last int64) bool) map[position]Record {
	found := map[position]Record{}
	for _, a := range p.attempts {
		if a.first < 0 || a.falseDuplicate || !wanted(a.epoch, a.first, a.last()) {
			continue
		}
		for i, r := range a.records() {
			found[position{a.epoch, a.first + int64(i)}] = reportRecord(&r, a.first+int64(i))
		}
	}
	return found
}

// reportRecord copies a record for a report.
func reportRecord(r *log.Record, offset int64) Record {
	return Record{Offset: offset, Time: time.UnixMilli(r.Timestamp), Key: clip(r.Key), Value: clip(r.Value)}
}

func clip(b []byte) string {
	if len(b) > shownBytes {
		return string(b[:shownBytes]) + "…"
	}
	return string(b)
}
