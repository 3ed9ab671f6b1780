package auditor

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/resend"
)

// occurrence is a record in a batch that was sent.
type occurrence struct {
	*resolvedAttempt
	*record
}

func (o occurrence) offset() int64 { return o.first + int64(o.index) }

// isStored reports whether the record is in the log, or was deleted from it on purpose.
func (o occurrence) isStored() bool { return o.inLog(int(o.index)) }

// occurrences yields the records of a decoded attempt.
func (a *resolvedAttempt) occurrences(yield func(occurrence) bool) {
	for i := range a.hashed {
		if !yield(occurrence{a, &a.hashed[i]}) {
			return
		}
	}
}

// payload is a key, a value and headers, with the records that have them.
type payload struct {
	occurrences []occurrence
	// owed is how many of the next acknowledged records can be resends of failed ones.
	owed int32
	// common is set if the application sends it all the time. Then only failed records and their resends are collected.
	common bool
	// unjudged is the oldest equal record that came after the stream had run out of room, or nil.
	unjudged *record
}

// trace follows the records that one client id has sent to a topic with one setting of acks.
type trace struct {
	*evidence
	// attempts hides those of the evidence. It lacks the attempts that cannot be part of a finding.
	attempts []*resolvedAttempt
	// fresh is set while the journal is settled. It has the payloads that earlier settlements may not be done with.
	fresh hashFilter

	byHash   map[uint64]int // into payloads
	payloads []*payload
	// untraced has the last record of each batch that is of interest only for the order.
	untraced []occurrence
	// failedAt has the timestamps of failed records.
	failedAt map[int64]bool
	// eventTime is set if the client's timestamps are not in the order of its records.
	eventTime bool
	// confirmed is the highest acknowledged sequence number of each producer epoch.
	confirmed map[*numbering]int32
	// newEpochs has the producer ids with several epochs.
	newEpochs map[int64]bool
}

// trace finds duplicated, abandoned and reordered records, and keeps a record with another copy from counting as lost.
// It decodes only the batches of clients that are [trace.troubled]. A rule about all records belongs in a step of its
// own in [evidence.judge].
func (e *evidence) trace() {
	for _, p := range e.partitions {
		e.findFalseDuplicates(p)
		if e.outside && len(p.epochEnds) > 0 {
			e.verify(p)
		}
		p.findRetried()
		e.findUnknownOffsets(p)
	}
	for _, t := range e.traces() {
		if !t.troubled() {
			continue
		}
		messages := t.follow()
		t.checkForgotten(messages)
		order := t.order(t.entries(messages), t.producers(messages))
		t.nameMessages(messages, order)
		for _, m := range messages {
			t.judge(m)
		}
		for _, pair := range order.overtaken {
			t.reordered(pair.late)
		}
	}
}

// findUnknownOffsets looks in the log for the attempts that may have been stored.
func (e *evidence) findUnknownOffsets(p *partitionEvidence) {
	oldest := int64(math.MaxInt64)
	for _, a := range p.attempts {
		if a.offsetUnknown && !a.retried {
			oldest = min(oldest, a.batch.BaseTimestamp, a.arrivedAt.UnixMilli())
		}
	}
	if oldest < math.MaxInt64 {
		e.read(p, time.UnixMilli(max(oldest, 0)), func(*resolvedAttempt) {})
	}
}

// traces returns a trace for each client id, setting of acks and round.
func (e *evidence) traces() (all []*trace) {
	type sender struct {
		clientID string
		acks     int16
		round    int32
	}
	bySender := map[sender]*trace{}
	for _, a := range e.attempts {
		if a.uncommitted || a.retried {
			continue
		}
		from := sender{a.producer.ClientID, a.producer.Acks, a.round}
		t := bySender[from]
		if t == nil {
			t = &trace{evidence: e, newEpochs: map[int64]bool{}}
			bySender[from] = t
			all = append(all, t)
		}
		t.attempts = append(t.attempts, a)
	}
	for _, t := range all {
		epochs := map[int64]int16{}
		for _, a := range t.attempts {
			if epoch, known := epochs[a.batch.ProducerID]; known && epoch != a.batch.ProducerEpoch {
				t.newEpochs[a.batch.ProducerID] = true
			}
			epochs[a.batch.ProducerID] = a.batch.ProducerEpoch
		}
	}
	return all
}

// troubled reports whether the client can have a finding other than the loss of acknowledged offsets.
func (t *trace) troubled() bool {
	return slices.ContainsFunc(t.attempts, func(a *resolvedAttempt) bool {
		failedSilently := a.producer.Acks == 0 && a.nearFailure()
		reordered := slices.ContainsFunc(a.hashed, func(r record) bool { return r.reasons&forReordering != 0 })
		return a.unconfirmed() || a.storedAgain || len(a.horizons) > 0 || t.mayBeResent(a) || failedSilently || reordered
	})
}

// mayBeResent reports whether an acknowledged attempt may have a resend, or be one, that brokers do not recognize.
func (t *trace) mayBeResent(a *resolvedAttempt) bool {
	if !a.needsTracing() || a.producer.Acks == 0 {
		return false
	}
	return !a.producer.Idempotent || t.newEpochs[a.batch.ProducerID] || libraryOf(a.producer).ResendsCalls
}

// follow returns the messages of all payloads that may have been sent more than once, or without success.
func (t *trace) follow() []*message {
	t.byHash = map[uint64]int{}
	t.failedAt = map[int64]bool{}
	t.confirmed = map[*numbering]int32{}
	for _, a := range t.attempts {
		a.decode(t.seed)
		t.eventTime = t.eventTime || a.eventTime || a.unsorted
		if a.producer.Idempotent && a.errorCode == 0 {
			t.confirmed[a.numbering] = max(t.confirmed[a.numbering], a.batch.BaseSequence)
		}
	}
	t.selectPayloads()
	selected := newHashFilter(len(t.payloads))
	for hash := range t.byHash {
		selected.add(hash)
	}
	byCreation := func(a, b *resolvedAttempt) int { return cmp.Compare(a.batch.BaseTimestamp, b.batch.BaseTimestamp) }
	for _, a := range slices.SortedStableFunc(slices.Values(t.attempts), byCreation) {
		t.addBatch(a, selected)
	}
	return t.messages()
}

// size returns the number of decoded records.
func (t *trace) size() (records int) {
	for _, a := range t.attempts {
		records += len(a.hashed)
	}
	return records
}

// sentTwice returns the hashes that several records have.
func (t *trace) sentTwice() hashFilter {
	once, twice := newHashFilter(t.size()), newHashFilter(t.size())
	for _, a := range t.attempts {
		for o := range a.occurrences {
			if once.mayHave(o.hash) {
				twice.add(o.hash)
			}
			once.add(o.hash)
		}
	}
	return twice
}

// selectPayloads notes the payloads to follow.
func (t *trace) selectPayloads() {
	twice := t.sentTwice()
	for _, a := range t.attempts {
		if a.unjudged || !a.needsTracing() {
			continue
		}
		unconfirmed := a.unconfirmed()
		for o := range a.occurrences {
			if unconfirmed || a.storedAgain {
				t.failedAt[o.timestampMs] = true
			}
			wanted := unconfirmed || o.mayRepeatForgotten() || twice.mayHave(o.hash)
			if !wanted || !t.isFresh(o) {
				continue
			}
			if _, known := t.byHash[o.hash]; !known {
				t.byHash[o.hash] = len(t.payloads)
				t.payloads = append(t.payloads, &payload{})
			}
		}
	}
}

// isFresh reports whether the trace looks at a record. A report looks at all of them.
func (t *trace) isFresh(o occurrence) bool { return t.fresh == nil || t.fresh.mayHave(o.hash) }

// addBatch adds the records of a batch to the selected payloads.
func (t *trace) addBatch(a *resolvedAttempt, selected hashFilter) {
	var lastUntraced occurrence
	client := libraryOf(a.producer)
	for o := range a.occurrences {
		var p *payload
		if selected.mayHave(o.hash) {
			p = t.payloadOf(o.hash)
		}
		switch {
		case a.unjudged:
			if p != nil && (p.unjudged == nil || o.timestampMs < p.unjudged.timestampMs) {
				p.unjudged = o.record
			}
		case p != nil && (!p.common || t.nearFailed(p, o, &client)):
			p.add(o)
		case !o.known(isResend) && (o.reasons == 0 || t.isFresh(o)):
			lastUntraced = o
		}
	}
	if lastUntraced.record != nil && lastUntraced.isStored() {
		t.untraced = append(t.untraced, lastUntraced)
	}
}

// payloadOf returns a selected payload, or nil.
func (t *trace) payloadOf(hash uint64) *payload {
	if i, selected := t.byHash[hash]; selected {
		return t.payloads[i]
	}
	return nil
}

// nearFailed reports whether a record with a common payload has failed, or can be the resend of one that has.
func (t *trace) nearFailed(p *payload, o occurrence, client *advice.Library) bool {
	if t.failedAt[o.timestampMs] {
		return true
	}
	return !client.KeepsTimestamps && (p.owed > 0 || (o.producer.Idempotent && (o.MayBeResend || !o.isStored())))
}

// commonFrom is the number of occurrences from which on a payload can count as common.
const commonFrom = 16

func (p *payload) add(o occurrence) {
	p.occurrences = append(p.occurrences, o)
	if o.unconfirmed() {
		p.owed += 2 // One is spare, because the rules may pass over a record.
	} else {
		p.owed = max(p.owed-1, 0)
	}
	n := len(p.occurrences)
	if doubled := n&(n-1) == 0; doubled && n >= commonFrom && !p.common {
		slices.SortFunc(p.occurrences, bySending)
		p.common = resend.Repeats(describe(nil, p.occurrences))
	}
}

// nameMessages sets the texts of the messages that may get a finding.
func (t *trace) nameMessages(messages []*message, order ordering) {
	var wanted []occurrence
	want := func(m *message) {
		if m.text() == nil {
			newest := slices.MaxFunc(m.attempts, func(a, b occurrence) int { return cmp.Compare(a.order, b.order) })
			wanted = append(wanted, newest)
		}
	}
	for _, m := range messages {
		if !m.harmless() {
			want(m)
		}
	}
	for _, pair := range order.overtaken {
		want(pair.late.message)
	}
	t.setTexts(wanted)
}
