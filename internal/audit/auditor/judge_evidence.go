package auditor

import (
	"cmp"
	"errors"
	"hash/maphash"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/audit/resend"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// evidence is what is known of a topic when a report is made or the journal is settled.
// That of a report shares nothing that changes with the ledger.
type evidence struct {
	name string
	// ledger is for its interference. Anything else needs its lock.
	ledger     *Ledger
	logs       Logs // nil if they cannot be read
	report     *draft
	seed       maphash.Seed
	partitions map[int32]*partitionEvidence
	// attempts are those in the journal, in the order of their responses. They are complete only for the rules that each
	// settlement applies too. Any other rule calls [evidence.remembered] or [evidence.read].
	attempts    []*resolvedAttempt
	closed      bool  // it stands for deleted topics whose records are forgotten, or for one that cannot be read
	texts       int   // how many records have one
	outside     bool  // see [Ledger.Outside]
	extraCopies int64 // copies of messages beyond their first
	// clientEvidence is only set for a report.
	clientEvidence
	// sources are those of the records that findings name. It is nil unless the topic has calls of Sent.
	sources map[namedRecord][]source
}

// partitionEvidence is the evidence of a partition.
type partitionEvidence struct {
	partitionLedger
	attempts  []*resolvedAttempt
	consumed  []consumed
	decided   map[int64]decidedBatch // by offset
	inherited int64                  // see [Ledger.inherited]
	copies    []Copy                 // if it has no leader
	leaderEnd outage                 // see [Ledger.endOfLeader]
	// uncommitted are the acknowledged offsets of open and aborted transactions, in order.
	uncommitted []offsetRange
	// maybeCommitted are those of the transactions whose commits have got no final response, in order. acked has neither kind.
	maybeCommitted []offsetRange
	// lostInLog are the offsets whose records the comparison with the log has found to be lost.
	lostInLog map[int64]bool
	// lateByTimestamp are the offsets of reordered records that have reached the brokers in the order of the log.
	lateByTimestamp map[int64]bool
	// countedElsewhere are acknowledged records that may be gone without a loss, because another attempt of their message counts.
	countedElsewhere map[position]bool
	// readFrom is the offset from which on the log shows all that was stored.
	readFrom int64
	// provisional is set if a later report may differ, even if nothing edits the partition.
	provisional bool
}

// position is where a record was stored.
type position struct {
	epoch  int32
	offset int64
}

// resolvedAttempt is an attempt at the time of the report.
type resolvedAttempt struct {
	*attempt
	// partition hides the field of attempt, which must not be read without the ledger's lock.
	partition *partitionEvidence
	// uncommitted is set if its transaction is not known to be committed, and maybeCommitted if it may be.
	uncommitted, maybeCommitted bool
	unstable                    bool // it may have been committed, but read_committed consumers do not get it yet
	outcome                     outcome
	commit                      *failedCommit   // nil unless its producer has asked for a commit that is not known to be done
	committedAt                 time.Time       // when its producer was told that the commit has succeeded, or zero
	abortedByProducer           bool            // its producer has aborted its transaction
	eventTime                   bool            // its client's timestamps are not in the order of its records
	origin                      *connection     // see [connection.origin]
	confirmed                   bool            // a settled batch with a later sequence number was acknowledged
	hadLaterBatches             bool            // it failed, and other batches came before it was sent again
	foundInLog                  bool            // it was found in the log
	described                   *resend.Attempt // nil until it is needed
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

func (l *Ledger) newEvidence(topic string, logs Logs, r *draft) *evidence {
	return &evidence{name: topic, ledger: l, logs: logs, report: r, seed: l.seed, outside: l.Outside, partitions: map[int32]*partitionEvidence{}}
}

// collect copies what the ledger knows of some topics. The caller holds mu.
func (l *Ledger) collect(topics map[log.TopicID][]*partitionLedger, logs Logs, r *draft) map[log.TopicID]*evidence {
	all := map[log.TopicID]*evidence{}
	byName := func(a, b log.TopicID) int { return strings.Compare(topics[a][0].topic, topics[b][0].topic) }
	for _, id := range slices.SortedFunc(maps.Keys(topics), byName) {
		partitions := topics[id]
		all[id] = l.newEvidence(partitions[0].topic, logs, r)
		for _, p := range partitions {
			if p.reads.HasForgotten() && (len(p.reads.Groups()) > 0 || len(p.losses()) > 0) {
				r.omit(p.topic, needReads, "old reads of "+p.topic, "too many connections have read it")
			}
			all[id].addPartition(l, p)
		}
		l.noteOldOrder(all[id])
	}
	for _, a := range l.journal.attempts {
		if e := all[a.partition.id.Topic]; e != nil {
			e.add(l.journal.lend(a))
		}
	}
	return all
}

// addPartition adds a partition with its losses and its groups.
func (e *evidence) addPartition(l *Ledger, p *partitionLedger) {
	c := &partitionEvidence{partitionLedger: *p, countedElsewhere: map[position]bool{}, decided: p.decided(), inherited: l.inherited[p.id]}
	for _, group := range p.reads.Groups() {
		c.consumed = append(c.consumed, l.consumed(p, group)...)
	}
	c.consumed = append(c.consumed, p.ofDeletedGroups...)
	c.acked = slices.DeleteFunc(slices.Clone(p.acked), func(r offsetRange) bool { return r.txn.uncommitted() })
	slices.SortFunc(c.acked, byOffset)
	for _, r := range p.acked {
		if r.txn.maybeCommitted() {
			c.maybeCommitted = append(c.maybeCommitted, r)
		} else if r.txn.uncommitted() {
			c.uncommitted = append(c.uncommitted, r)
		}
	}
	slices.SortFunc(c.maybeCommitted, byOffset)
	slices.SortFunc(c.uncommitted, byOffset)
	unjudged := func(r offsetRange) bool { return r.txn.failed() && r.txn.forgotten }
	if slices.ContainsFunc(p.acked, unjudged) || slices.ContainsFunc(p.lost, func(x loss) bool { return unjudged(x.offsetRange) }) {
		e.omitAborted()
	}
	c.provisional = l.mayChange(p)
	c.lost = p.losses()
	c.leaderEnd = l.endOfLeader(p)
	c.epochEnds = maps.Clone(p.epochEnds)
	e.partitions[p.id.Partition] = c
}

// add adds an attempt, with the present state of all that it refers to.
func (e *evidence) add(a *attempt) {
	number := a.partition.id.Partition
	if e.partitions[number] == nil {
		e.partitions[number] = &partitionEvidence{partitionLedger: *a.partition}
	}
	if strings.HasPrefix(a.partition.topic, nameless) && a.client.lastSuccess >= a.order {
		a.incomplete = true // Its client may have learned the right id, and nobody knows of which topic.
	}
	if a.partition.forgotAt.IsZero() {
		a.retried = false // It can be decided again, and an election may have brought back the attempt's own copy.
	}
	resolved := &resolvedAttempt{attempt: a, partition: e.partitions[number], uncommitted: a.txn.uncommitted()}
	resolved.partition.provisional = resolved.partition.provisional || a.txn.mayChange()
	resolved.hadLaterBatches = a.failure != nil && a.failure.following > 0
	resolved.maybeCommitted = a.txn.maybeCommitted()
	resolved.outcome = a.txn.outcomeFor(a.arrivedAt, a.respondedAt)
	resolved.commit = a.txn.failedCommit()
	resolved.committedAt = a.txn.committedAt()
	resolved.abortedByProducer = resolved.uncommitted && a.txn.ended
	resolved.eventTime = a.stream.disorder > 0
	resolved.origin = a.conn.origin()
	resolved.confirmed = a.numbering != nil && a.numbering.acknowledged > a.batch.BaseSequence
	e.attempts = append(e.attempts, resolved)
	resolved.partition.attempts = append(resolved.partition.attempts, resolved)
	for i := 0; i < len(a.hashed) && e.texts < textsPromised; i++ {
		if a.hashed[i].text != nil {
			e.texts++
		}
	}
}

// remembered returns the attempts of a partition for a rule that settlements do not apply. If that rule could find more than
// bugs of the cluster in forgotten records, or in a deleted log, atRisk must be set. The report then says what is not judged.
func (e *evidence) remembered(p *partitionEvidence, atRisk bool) []*resolvedAttempt {
	if atRisk && (!p.forgotAt.IsZero() || (len(p.attempts) > 0 && p.deleted)) {
		e.omitOlder()
	}
	return p.attempts
}

// batches is [evidence.remembered] for a rule that needs whole batches.
func (e *evidence) batches(p *partitionEvidence, atRisk bool) []*resolvedAttempt {
	return slices.DeleteFunc(slices.Clone(e.remembered(p, atRisk)), func(a *resolvedAttempt) bool { return !a.hasBatch() })
}

func (e *evidence) omitOlder() {
	kinds := needOldLog
	if e.outside { // A proxy needs the log to know which attempts were stored.
		kinds = slices.Concat(kinds, needAttempts)
	}
	e.report.omit(e.name, kinds, "older records of "+e.name,
		"the audit must read them to find all losses after such faults, but they are too many, deleted or unreadable. It still counts lost offsets")
}

// hash identifies the key, value and headers of a record.
func (e *evidence) hash(r *log.Record) uint64 { return hashRecord(e.seed, r) }

// exactHash also tells a tombstone from an empty value.
func (e *evidence) exactHash(r *log.Record) uint64 {
	if r.Value == nil {
		return mix(e.hash(r), 1)
	}
	return e.hash(r)
}

// digestOf is [evidence.digest] for the batch of an attempt.
func (e *evidence) digestOf(a *resolvedAttempt) uint64 {
	a.decode(e.seed)
	return a.digest
}

// digest identifies the records of a batch, however they are compressed. It is 0 if they cannot be decoded.
func (e *evidence) digest(b *log.Batch) uint64 {
	return e.digestOf(&resolvedAttempt{attempt: &attempt{batch: *b}})
}

// storedAttempts returns the attempts that have put records into the log, by their first offsets. The first one to
// end stands for a batch, because a request that ends after its commit seems to be in the next transaction.
func (p *partitionEvidence) storedAttempts() map[int64]*resolvedAttempt {
	stored := map[int64]*resolvedAttempt{}
	for _, a := range p.attempts {
		if a.inLog(0) && stored[a.first] == nil {
			stored[a.first] = a
		}
	}
	return stored
}

// read looks in the log for the attempts whose offsets are unknown. It calls other for each batch from a time on
// that is neither recent nor uncommitted, with its producer if the ledger still knows that.
func (e *evidence) read(p *partitionEvidence, since time.Time, other func(*resolvedAttempt)) {
	stored := p.storedAttempts()
	sought := e.unplaced(p)
	stable, isKnown := e.stable(p)
	e.scan(p, since, func(b *log.Batch) error {
		a := stored[b.BaseOffset]
		r := p.rangeAt(b.BaseOffset)
		// An acknowledged batch belongs to a forgotten attempt, or to an earlier cluster, unless neither is possible.
		unexplained := r == nil || (p.forgotAt.IsZero() && !r.producer.Inherited())
		// Several attempts of an idempotent producer can be one batch of the log.
		mayBeSought := (a == nil && unexplained) || b.ProducerID >= 0
		if len(sought) > 0 && mayBeSought {
			a = cmp.Or(e.locate(sought[e.searchKey(b)], b), a)
		}
		if !e.accountsFor(p, b, a, isKnown && b.BaseOffset >= stable) {
			other(p.attemptOf(b, r))
		}
		return nil
	})
}

// accountsFor reports whether a batch of the log is recent or uncommitted. a is its attempt, or nil. A scan leaves out aborted
// batches. So a commit without a final response has been carried out, unless the batch is unstable: at or after the last stable offset.
func (e *evidence) accountsFor(p *partitionEvidence, b *log.Batch, a *resolvedAttempt, unstable bool) bool {
	if a != nil {
		if a.maybeCommitted {
			a.uncommitted = unstable
			a.unstable = unstable
		}
		return a.hasBatch() || a.uncommitted
	}
	if p.isUncommitted(b.BaseOffset) || (unstable && rangeWith(p.maybeCommitted, b.BaseOffset) != nil) {
		return true
	}
	committed := p.decided[b.BaseOffset].committed || p.rangeAt(b.BaseOffset) != nil
	if unstable && b.Transactional() && !committed && !p.forgotAt.IsZero() {
		e.omitOlder() // It was not acknowledged, so only a forgotten attempt knew its transaction.
	}
	return false
}

// isUncommitted reports whether the batch at an offset is in an open or aborted transaction. It needs no attempt.
func (p *partitionEvidence) isUncommitted(offset int64) bool {
	if b, isOver := p.decided[offset]; isOver {
		return !b.committed
	}
	return rangeWith(p.uncommitted, offset) != nil
}

// attemptOf returns an attempt for a batch of the log. acked is its range, or nil.
func (p *partitionEvidence) attemptOf(b *log.Batch, acked *offsetRange) *resolvedAttempt {
	a := &attempt{batch: *b, epoch: b.LeaderEpoch, first: b.BaseOffset}
	if acked != nil && !acked.producer.Inherited() {
		a.producer = acked.sender()
	}
	return &resolvedAttempt{attempt: a, partition: p, foundInLog: true}
}

// unplaced returns the attempts whose offsets are unknown, by [evidence.searchKey]. An acknowledged retry stands for its original.
func (e *evidence) unplaced(p *partitionEvidence) map[uint64][]*resolvedAttempt {
	sought := map[uint64][]*resolvedAttempt{}
	for _, a := range p.attempts {
		if a.offsetUnknown && !a.retried {
			key := sequenceKey(&a.batch)
			if !a.producer.Idempotent {
				key = e.digestOf(a)
			}
			sought[key] = append(sought[key], a)
		}
	}
	return sought
}

// exists reports whether a partition has a log.
func (e *evidence) exists(p *partitionEvidence) bool {
	return e.logs != nil && !p.unknown && e.logs.Partitions(p.id.Topic) > 0
}

// scan calls fn for the batches of the log from a time on, until it returns [errFarEnough]. It notes how much the log still shows.
func (e *evidence) scan(p *partitionEvidence, since time.Time, fn func(*log.Batch) error) {
	if p.unknown && !e.outside {
		return
	}
	err := errors.ErrUnsupported
	if e.exists(p) {
		p.provisional = true // Retention can delete what the rule is looking for.
		err = e.logs.Read(p.id, since, fn)
	}
	if err != nil && !errors.Is(err, errFarEnough) {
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
	return sequenceKey(b)
}

func sequenceKey(b *log.Batch) uint64 {
	return mix(mix(uint64(b.ProducerID), uint64(b.ProducerEpoch)), uint64(b.BaseSequence))
}

// locate returns one of equal attempts that can be a batch of the log, and notes its position.
func (e *evidence) locate(equal []*resolvedAttempt, b *log.Batch) (found *resolvedAttempt) {
	for _, a := range equal {
		if a.first >= 0 || !e.storedAs(a, b) {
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
func (e *evidence) storedAs(a *resolvedAttempt, stored *log.Batch) bool {
	sent := &a.batch
	return sent.NumRecords == stored.LastOffset+1 && (sent.CRC == stored.CRC || e.hasOnlyRecordsOf(stored, a))
}

// hasOnlyRecordsOf reports whether each record that compaction has left in a stored batch was sent at its position.
func (e *evidence) hasOnlyRecordsOf(stored *log.Batch, a *resolvedAttempt) bool {
	left, _ := log.Records(*stored, maxDecodedBytes) // none, if they are too large
	a.decode(e.seed)
	for _, r := range left {
		sent := a.find(r.Offset - stored.BaseOffset)
		if sent == nil && !a.hasBatch() {
			continue
		}
		if sent == nil || e.hash(&r) != sent.hash || (!stored.LogAppendTime() && r.Timestamp != sent.timestampMs) {
			return false
		}
	}
	return true
}

// findFalseDuplicates marks the attempts that were acknowledged in the place of other records.
func (e *evidence) findFalseDuplicates(p *partitionEvidence) {
	first := map[position]*resolvedAttempt{}
	for _, a := range p.attempts {
		if at := (position{a.epoch, a.first}); a.producer.Idempotent && a.first >= 0 && !a.duplicate && first[at] == nil {
			first[at] = a
		}
	}
	for _, a := range p.attempts {
		f := first[position{a.epoch, a.first}]
		if f != nil && f.batchName() == a.batchName() && f.batch.CRC != a.batch.CRC {
			a.falseDuplicate = e.digestOf(f) != e.digestOf(a)
			a.sharedID = f.producer.ClientID != a.producer.ClientID
		}
	}
}

// findRetried marks the failed attempts of idempotent producers whose batch was acknowledged at another time, and is in the
// log once. That is how most failures end, and it needs no decoding.
func (p *partitionEvidence) findRetried() {
	failed := map[batchName][]*resolvedAttempt{}
	for _, a := range p.attempts {
		if keepsOrder(a.producer) && a.errorCode != 0 && !a.retried && !a.storedAgain {
			failed[a.batchName()] = append(failed[a.batchName()], a)
		}
	}
	for _, acked := range p.attempts {
		if len(failed) == 0 || acked.unconfirmed() || !acked.inLog(0) {
			continue
		}
		for _, a := range failed[acked.batchName()] {
			secondCopy := a.inLog(0) && a.first != acked.first
			if a.batch.CRC == acked.batch.CRC && a.txn == acked.txn && !secondCopy {
				a.retried = true
			}
		}
	}
}

// keepsOrder reports whether sequence numbers keep the order of a producer's records. With kafkajs and platformatic, a later
// call can overtake a retry, and only the failed attempt shows which one was sent first.
func keepsOrder(p *audit.Producer) bool { return p.Idempotent && !libraryOf(p).ResendsCalls }

// contents returns the records at some places whose texts are remembered, each once.
func (e *evidence) contents(p *partitionEvidence, wanted func(epoch int32, first, last int64) bool) map[position]audit.Record {
	found := map[position]audit.Record{}
	for _, a := range p.attempts {
		hasWrongEpoch := a.foundInLog && a.first >= p.epochEnd(a.epoch) // See [evidence.verify].
		if a.first < 0 || a.falseDuplicate || hasWrongEpoch || !wanted(a.epoch, a.first, a.last()) {
			continue
		}
		a.decode(e.seed)
		e.setTexts(slices.Collect(a.occurrences))
		for o := range a.occurrences {
			if o.text != nil {
				found[position{a.epoch, o.offset()}] = o.text.record(o.offset(), o.timestampMs)
				if !o.isStored() && o.errorCode == 0 {
					e.noteSource(audit.Lost, p.id.Partition, source{o, p.epochOrigin(a.epoch)}, o.text.record(o.offset(), o.timestampMs))
				}
			}
		}
	}
	return found
}

// stableLogs is what [Logs] can know in addition.
type stableLogs interface {
	// Stable returns the offset below which all transactions have ended.
	Stable(id log.PartitionID) int64
}

// stable returns the result of [stableLogs.Stable], or 0 and false if the logs do not know it.
func (e *evidence) stable(p *partitionEvidence) (offset int64, isKnown bool) {
	if logs, knows := e.logs.(stableLogs); knows && e.exists(p) {
		return logs.Stable(p.id), true
	}
	return 0, false
}

// predatesProxy reports whether a batch was in the log when the proxy began. The offset alone does not show that, because
// the proxy may first look at a log after a client has written to it.
func (e *evidence) predatesProxy(p *partitionEvidence, b *log.Batch) bool {
	return e.outside && b.BaseOffset < p.inherited && b.MaxTimestamp <= e.ledger.from.UnixMilli()
}
