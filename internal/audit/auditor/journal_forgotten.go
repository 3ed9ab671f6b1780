package auditor

import (
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/log"
)

// This file keeps what the journal has forgotten from causing a wrong verdict. The journal forgets only records that were
// simply acknowledged. These matter again if an attempt comes late: the original that a paused broker reads after its
// resend, or the resend of an old acknowledged batch. Such an attempt has an old timestamp or sequence number.

// stream is what one client id sends to one topic.
type stream struct {
	// horizons say how far acknowledged records have been forgotten.
	horizons map[*partitionLedger]horizon
	// disorder is positive if its timestamps are not in the order of its records.
	disorder int64
	// newest has the highest timestamp that has arrived for each partition. wentBack is set if an older batch came after it.
	newest   map[int32]int64
	wentBack bool
	// acknowledgedMs has the last timestamp of the latest acknowledged batch for each partition. underLoad is set once the next
	// one has begun in the same millisecond.
	acknowledgedMs map[int32]int64
	underLoad      bool
	// troubled is set if the latest settlement had to decode its batches.
	troubled bool
	// full is set if its findings have used up their room.
	full bool
}

// horizon describes the newest forgotten batches in a partition.
type horizon struct {
	partition int32
	position
	// firstMs and lastMs are the highest timestamps of their first and last records.
	firstMs, lastMs int64
	producer        producerEpoch
}

func (h horizon) join(other horizon) horizon {
	if other.epoch > h.epoch || (other.epoch == h.epoch && other.offset >= h.offset) {
		h, other = other, h
	}
	h.firstMs = max(h.firstMs, other.firstMs)
	h.lastMs = max(h.lastMs, other.lastMs)
	return h
}

func (l *Ledger) stream(topic, clientID string) *stream {
	if l.streams[topic] == nil {
		l.streams[topic] = map[string]*stream{}
	}
	if l.streams[topic][clientID] == nil {
		l.streams[topic][clientID] = &stream{
			horizons: map[*partitionLedger]horizon{}, newest: map[int32]int64{}, acknowledgedMs: map[int32]int64{}, full: l.journal.crowded,
		}
	}
	return l.streams[topic][clientID]
}

// noteLoad notes if an acknowledged batch shares a millisecond with the previous one.
func (s *stream) noteLoad(a *attempt) {
	if number := a.partition.id.Partition; a.errorCode == 0 && !a.duplicate {
		previous, known := s.acknowledgedMs[number]
		s.underLoad = s.underLoad || (known && previous == a.batch.BaseTimestamp)
		s.acknowledgedMs[number] = a.batch.MaxTimestamp
	}
	a.UnderLoad = s.underLoad
}

// forget notes that records of an acknowledged attempt have left the journal.
func (s *stream) forget(a *attempt) {
	b := &a.batch
	s.horizons[a.partition] = s.horizons[a.partition].join(horizon{
		a.partition.id.Partition, position{a.epoch, a.last()}, b.BaseTimestamp, b.MaxTimestamp, producerEpoch{b.ProducerID, b.ProducerEpoch},
	})
}

// numbering is what remains of the settled batches of a producer epoch in a partition.
type numbering struct {
	// acknowledged is the highest sequence number with which an acknowledged one began, or -1.
	acknowledged int32
	// highest is the same with the recent batches.
	highest int32
	usedAt  time.Time
	// stored are the latest ones that were stored. A broker recognizes their sequence numbers.
	stored []storedBatch
}

type storedBatch struct {
	sequence int32
	crc      uint32
}

// numbering returns that of a batch, or nil without idempotence.
func (p *partitionLedger) numbering(b *log.Batch) *numbering {
	if b.ProducerID < 0 {
		return nil
	}
	key := producerEpoch{b.ProducerID, b.ProducerEpoch}
	if p.numberings[key] == nil {
		p.numberings[key] = &numbering{acknowledged: -1, highest: -1}
	}
	return p.numberings[key]
}

func (n *numbering) note(a *attempt) {
	if n != nil && a.first >= 0 && !a.unconfirmed() {
		n.acknowledged = max(n.acknowledged, a.batch.BaseSequence)
		n.stored = append(n.stored[max(len(n.stored)-maxInFlight+1, 0):], storedBatch{a.batch.BaseSequence, a.batch.CRC})
	}
}

// compareWithForgotten notes in a new attempt which forgotten batches may have the same records.
func (l *Ledger) compareWithForgotten(a *attempt) {
	if a.unjudged && a.needsTracing() {
		l.omitLater(a)
	}
	a.incomplete = a.arrivedAt.Before(a.client.repeatsUntil)
	if a.numbering != nil {
		a.numbering.compare(a)
	}
	if a.incomplete {
		l.settled.omitRetries(a.partition.topic)
	}
	if !a.retried {
		a.noteHorizons()
	}
}

// compare notes what follows if a new attempt has a sequence number that was acknowledged before.
func (n *numbering) compare(a *attempt) {
	n.usedAt = a.respondedAt
	number := a.batch.BaseSequence
	a.storedAgain = a.first >= 0 && number <= n.highest && (!a.duplicate || a.revealsAnotherCopy())
	if a.errorCode == 0 && a.first >= 0 {
		n.highest = max(n.highest, number)
	}
	if number > n.acknowledged {
		return
	}
	same := slices.Contains(n.stored, storedBatch{number, a.batch.CRC})
	movedOn := a.errorCode == basis.NoResponse && !a.client.resendsCalls
	switch {
	case a.storedAgain || (!same && !movedOn):
		a.incomplete = true
	case a.errorCode != 0:
		a.retried = true
	}
}

// revealsAnotherCopy reports whether a duplicate is acknowledged at new offsets, after the partition has lost records.
// An earlier attempt without a response has then stored it there.
func (a *attempt) revealsAnotherCopy() bool {
	return a.errorCode == 0 && len(a.partition.lost) > 0 && !a.partition.hasAcknowledged(a)
}

// noteHorizons notes the partitions in which records are forgotten that are at least as new as those of the attempt.
func (a *attempt) noteHorizons() {
	b := &a.batch
	a.olderThanSettled = a.partition.forgotAt.UnixMilli() >= b.BaseTimestamp
	a.horizons = nil
	if a.errorCode != 0 && a.producer.Acks != 0 { // Its resend may have overtaken it.
		for _, h := range a.stream.horizons {
			if h.lastMs >= b.BaseTimestamp {
				a.horizons = append(a.horizons, h)
			}
		}
		return
	}
	if h, known := a.stream.horizons[a.partition]; known && a.MayBeResend && h.firstMs >= b.BaseTimestamp {
		recognized := b.ProducerID >= 0 && (h.producer.id != b.ProducerID || h.producer.epoch == b.ProducerEpoch)
		if !recognized && a.producer.Acks != 0 && a.isSendTime(b.BaseTimestamp) {
			a.horizons = []horizon{h}
		}
	}
}

// mayRepeatForgotten reports whether a forgotten record may be another attempt of this one.
func (o occurrence) mayRepeatForgotten() bool { return len(o.horizons) > 0 }

// forgetCall notes that kafkajs or platformatic can repeat an attempt without the audit noticing.
func (l *Ledger) forgetCall(a *attempt) {
	a.client.forgottenCall = later(a.client.forgottenCall, a.respondedAt)
	if a.disrupted() {
		l.missRepeatedCall(a.client)
	}
}

// missRepeatedCall notes that a client has a reason to repeat a forgotten call.
func (l *Ledger) missRepeatedCall(c *client) {
	c.repeatsUntil = l.now.Add(maxRetryBackoff)
	l.settled.omit(basis.AnyTopic, needAttempts, "some repeated calls",
		"the client sent too much between a call and its retry. To find all duplicates, tell the audit which records to expect")
}

// suspects are messages of which a partition may have forgotten attempts.
type suspects struct {
	byHash  map[uint64][]*message
	sinceMs int64
	horizon horizon
}

// checkForgotten looks in the logs for forgotten attempts of the messages. If one has such an attempt, or the logs cannot
// rule that out, its batches are incomplete.
func (t *trace) checkForgotten(messages []*message) {
	all := map[int32]*suspects{}
	for _, m := range messages {
		t.checkPartlyForgotten(m)
		if m.harmless() && m.repeated {
			continue
		}
		o := m.first()
		for _, h := range o.horizons {
			if h.lastMs < o.timestampMs {
				continue
			}
			s := all[h.partition]
			if s == nil {
				s = &suspects{byHash: map[uint64][]*message{}, sinceMs: math.MaxInt64}
				all[h.partition] = s
			}
			s.byHash[o.hash] = append(s.byHash[o.hash], m)
			s.sinceMs = min(s.sinceMs, o.timestampMs)
			s.horizon = s.horizon.join(h)
		}
	}
	for number, s := range all {
		if p := t.partitions[number]; p == nil || !t.search(p, s) {
			for hash := range s.byHash {
				t.markIncomplete(s.byHash[hash])
			}
		}
	}
}

// checkPartlyForgotten looks for signs in a message that its neighbours have lost attempts.
func (t *trace) checkPartlyForgotten(m *message) {
	partlyKept := slices.IndexFunc(m.attempts, func(o occurrence) bool {
		return o.errorCode == 0 && int64(len(o.hashed)) < o.count()
	})
	if partlyKept >= 0 && slices.ContainsFunc(m.attempts[partlyKept+1:], occurrence.mayRepeatForgotten) {
		t.markIncomplete([]*message{m})
	} else if m.orderUnknown() {
		t.report.omitRetries(t.name)
	}
}

func (t *trace) markIncomplete(messages []*message) {
	t.report.omitRetries(t.name)
	for _, m := range messages {
		for _, o := range m.attempts {
			o.incomplete = true
		}
	}
}

// orderUnknown reports whether a late attempt has changed the place of the message among records that are forgotten.
func (m *message) orderUnknown() bool {
	if len(m.attempts) == 1 || m.repeated {
		return false
	}
	o := m.first()
	lateOriginal := o.order > m.last().order && o.timestampMs < m.last().timestampMs
	if m.beginningForgotten() {
		return lateOriginal || !m.harmless()
	}
	return lateOriginal && o.olderThanSettled
}

// beginningForgotten reports whether the message had earlier attempts, which failed without doing harm.
func (m *message) beginningForgotten() bool {
	return slices.ContainsFunc(m.attempts, func(o occurrence) bool { return o.known(isResend) })
}

// incomplete reports whether the message may have attempts that the trace does not have.
func (m *message) incomplete() bool {
	if m.first().producer.Acks == 0 {
		return false // Nothing is resent.
	}
	return m.mayHaveUnjudged() || slices.ContainsFunc(m.attempts, occurrence.mayLackAttempts)
}

// mayLackAttempts reports whether the record may have other attempts that are forgotten, or had no room.
func (o occurrence) mayLackAttempts() bool { return o.incomplete || o.known(isIncomplete) }

// mayHaveUnjudged reports whether a record that came after the stream had run out of room can belong to the message.
func (m *message) mayHaveUnjudged() bool {
	if m.unjudged == nil {
		return false
	}
	last := m.last()
	return !m.repeated || !libraryOf(last.producer).KeepsTimestamps || m.unjudged.timestampMs <= last.timestampMs
}

func (d *draft) omitRetries(topic string) {
	d.omit(topic, needAttempts, "some retries in "+topic, "they may have other attempts that the audit does not remember")
}

var errFarEnough = errors.New("audit: the rest of the log is not needed")

// search looks for the forgotten attempts of suspects, and reports whether the log has all that was forgotten.
func (t *trace) search(p *partitionEvidence, s *suspects) (whole bool) {
	stored := p.storedAttempts()
	t.scan(p, time.UnixMilli(max(s.sinceMs, 0)), func(b *log.Batch) error {
		if b.BaseOffset > s.horizon.offset {
			return errFarEnough
		}
		records, _ := log.Records(*b, maxDecodedBytes) // none, if they are too large
		for i := range records {
			r := &records[i]
			hash := t.hash(r)
			if s.mayBeAttempt(hash, r.Timestamp) && !stored[b.BaseOffset].remembers(r.Offset) {
				t.markIncomplete(s.byHash[hash])
				delete(s.byHash, hash)
			}
		}
		return nil
	})
	mayBeLost := slices.ContainsFunc(p.lost, func(x loss) bool {
		forgotten := x.epoch < s.horizon.epoch || (x.epoch == s.horizon.epoch && x.first <= s.horizon.offset)
		return forgotten && x.cause.at.UnixMilli() >= s.sinceMs
	})
	return !mayBeLost && p.readFrom == 0
}

// mayBeAttempt reports whether a record of the log can be an attempt of a suspect.
func (s *suspects) mayBeAttempt(hash uint64, timestampMs int64) bool {
	equal := s.byHash[hash]
	return len(equal) > 0 && timestampMs >= equal[0].first().timestampMs
}

// remembers reports whether the journal has the record with an offset. The attempt may be nil.
func (a *resolvedAttempt) remembers(offset int64) bool {
	return a != nil && (a.hasBatch() || a.find(offset-a.first) != nil)
}

// oldOrder is the note for a reordering whose signs came only after its records were settled, such as a late failure, or a
// resend that shows two connections to have one producer.
var oldOrder = basis.Note{Kind: basis.OldOrder, Text: "The order of older records was checked only once, so some reordered records may not be counted."}

func (l *Ledger) noteOldOrder(e *evidence) {
	for id, s := range l.streams[e.name] {
		if !s.wentBack || len(s.horizons) == 0 {
			continue
		}
		for _, p := range e.partitions {
			p.provisional = true // The note names no topic, and the client may yet be disrupted in another one.
		}
		if c := l.clients[id]; c != nil && !c.lastDisruption.IsZero() {
			addNote(e.report.Report, oldOrder)
		}
	}
}

// pruneStreams forgets the streams and numberings that are not in use, if there are too many.
func (l *Ledger) pruneStreams() {
	n := 0
	for _, streams := range l.streams {
		n += len(streams)
	}
	for _, p := range l.partitions {
		n += len(p.numberings)
	}
	if n <= l.bounds.producers {
		return
	}
	inJournal := map[any]bool{}
	for _, a := range l.journal.attempts {
		inJournal[a.stream] = true
		inJournal[a.numbering] = true
	}
	connected := l.connected()
	for _, streams := range l.streams {
		maps.DeleteFunc(streams, func(id string, s *stream) bool { return !inJournal[s] && !connected[id] })
	}
	for _, p := range l.partitions {
		maps.DeleteFunc(p.numberings, func(_ producerEpoch, n *numbering) bool { return !inJournal[n] && time.Since(n.usedAt) > watchedFor })
	}
}
