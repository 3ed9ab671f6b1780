package audit

import (
	"math"
	"slices"
	"time"
)

// occurrence is a record in a batch that was sent.
type occurrence struct {
	*resolvedAttempt
	index       int // of the record in the batch
	timestampMs int64
}

func (o occurrence) offset() int64 { return o.first + int64(o.index) }

// payload is a key, a value and headers that were in a batch that needs tracing, and all records that have them.
type payload struct {
	Record
	occurrences []occurrence
	// unattributed is set if the log has it, and nobody knows from whom.
	unattributed bool
}

// trace follows the records of a topic's batches that need tracing through all other batches.
type trace struct {
	*evidence
	byHash   map[uint64]*payload
	payloads []*payload
	// untraced are the last records of batches that are of interest only for the order.
	untraced []occurrence
	// eventTime is positive for the client ids whose timestamps are not in the order of their records.
	eventTime map[string]int64
	// lastTimestamps are the latest timestamps of the connections.
	lastTimestamps map[writer]int64
	// confirmed is the highest acknowledged sequence number of each producer epoch.
	confirmed map[sequence]int32
	remaining int // how many more occurrences may be noted
}

// trace finds duplicated, abandoned and reordered records, and keeps a record with another copy from counting as lost.
// It looks only at records that are in a batch for which [attempt.needsTracing] is true, and at none if the topic has no
// such batch. A rule about all records belongs in a step of its own in [Ledger.ReportExpecting].
func (e *evidence) trace() {
	t := &trace{
		evidence: e, byHash: map[uint64]*payload{}, remaining: occurrencesKept,
		eventTime: map[string]int64{}, lastTimestamps: map[writer]int64{}, confirmed: map[sequence]int32{},
	}
	for _, p := range e.partitions {
		e.findFalseDuplicates(p)
		if e.outside && len(p.epochEnds) > 0 {
			e.verify(p)
		}
	}
	since := t.selectPayloads()
	if len(t.payloads) == 0 {
		return // Every batch was simply acknowledged, so there are no resends, and no order has changed.
	}
	for _, p := range e.partitions {
		unknownOffsets := slices.ContainsFunc(p.attempts, func(a *resolvedAttempt) bool { return a.offsetUnknown })
		if p.forgotAt.IsZero() && !unknownOffsets {
			continue // The journal has all that the log could add.
		}
		e.read(p, since, func(a *resolvedAttempt) {
			t.addBatch(a)
			a.batch.Raw = nil // The log may be much larger than the memory.
		})
	}
	for _, a := range e.attempts {
		t.addBatch(a)
		if a.producer.Idempotent && a.errorCode == 0 {
			t.confirmed[a.producerEpoch()] = max(t.confirmed[a.producerEpoch()], a.batch.BaseSequence)
		}
	}
	if t.remaining < 0 {
		e.report.Omit("resends in "+e.name, "too many records were involved in failures")
		return
	}
	messages := t.messages()
	for _, m := range messages {
		t.judge(m)
	}
	t.judgeOrder(messages)
}

// selectPayloads notes the payloads to follow, and returns the oldest timestamp among them.
func (t *trace) selectPayloads() time.Time {
	oldest := int64(math.MaxInt64)
	for _, a := range t.attempts {
		if !a.needsTracing() || a.uncommitted || len(t.payloads) > occurrencesKept {
			continue
		}
		for _, r := range a.records() {
			oldest = min(oldest, r.Timestamp, a.arrivedAt.UnixMilli())
			if h := t.hash(&r); t.byHash[h] == nil {
				p := &payload{Record: reportRecord(&r, -1)}
				t.byHash[h] = p
				t.payloads = append(t.payloads, p)
			}
		}
	}
	return time.UnixMilli(max(oldest, 0))
}

// addBatch notes the records of a batch.
func (t *trace) addBatch(a *resolvedAttempt) {
	if a.uncommitted || t.remaining < 0 {
		return
	}
	var lastUntraced occurrence
	records := a.records()
	t.checkTimestamps(a, records)
	for i := range records {
		o := occurrence{a, int(records[i].Offset - a.batch.BaseOffset), records[i].Timestamp}
		if a.order > 0 {
			o.index = i // brokers ignore the offsets of producers; only batches from the log have gaps
		}
		switch p := t.byHash[t.hash(&records[i])]; {
		case p == nil:
			lastUntraced = o
		case a.producer == nil:
			p.unattributed = true
		default:
			p.occurrences = append(p.occurrences, o)
			t.remaining--
		}
	}
	if lastUntraced.resolvedAttempt == nil || a.producer == nil {
		return
	}
	if a.inLog(lastUntraced.index) && len(t.untraced) < untracedKept {
		t.untraced = append(t.untraced, lastUntraced)
	}
}
