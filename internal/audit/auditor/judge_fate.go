package auditor

import (
	"cmp"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/server/audit"
)

// copies returns the attempts that are in the log, by partition and offset.
func (m *message) copies() (copies []occurrence) {
	for _, o := range m.attempts {
		if o.isStored() {
			copies = append(copies, o)
		}
	}
	byPlace := func(a, b occurrence) int {
		return cmp.Or(cmp.Compare(a.partition.id.Partition, b.partition.id.Partition), cmp.Compare(a.offset(), b.offset()))
	}
	slices.SortStableFunc(copies, byPlace)
	return slices.CompactFunc(copies, func(a, b occurrence) bool { return byPlace(a, b) == 0 })
}

// harmless reports whether the message was acknowledged at one offset, and has no other copy. Then that offset alone
// decides its fate.
func (m *message) harmless() bool {
	i := slices.IndexFunc(m.attempts, func(o occurrence) bool { return !o.unconfirmed() })
	if i < 0 {
		return false
	}
	acked := m.attempts[i]
	return !slices.ContainsFunc(m.attempts, func(o occurrence) bool {
		elsewhere := (o.errorCode == 0 || o.isStored()) && !samePosition(o, acked)
		mayBeElsewhere := o.offsetUnknown && !sameEpoch(o, acked)
		return elsewhere || mayBeElsewhere || o.txn != acked.txn
	})
}

// judge reports what has become of a message. A loss of acknowledged offsets is left to [evidence.losses].
func (t *trace) judge(m *message) {
	copies := m.copies()
	acknowledged := t.countOnce(m, copies)
	if m.guessed {
		copies = copies[:min(len(copies), 1)] // The others may be messages of their own.
	}
	if len(copies) > 1 {
		t.extraCopies += int64(len(copies) - 1)
		t.duplicated(m, copies)
	}
	settled := acknowledged || (m.countsAsDelivered() && len(copies) > 0)
	switch {
	case m.incomplete():
		t.report.omitRetries(t.name)
	case settled && m.first().producer.Idempotent: // It has no other copies.
	case m.mayBeDeleted():
		t.report.omit(t.name, needAttempts, "failed requests to "+t.name,
			"the log no longer shows what happened to them, or does not show it yet")
	case settled:
	case len(copies) > 0:
		t.unknownStored(m, copies)
	case m.countsAsDelivered():
		t.neverStored(m)
	default:
		t.abandoned(m)
	}
}

// countOnce lets a message count once, however often it was acknowledged, and not as lost if it has survived. It reports
// whether it has acknowledged offsets.
func (t *trace) countOnce(m *message, copies []occurrence) (acknowledged bool) {
	var seen []occurrence // An earlier position can be acknowledged again when its leader returns.
	for _, o := range m.attempts {
		hasOwnOffset := o.first >= 0 && !o.falseDuplicate
		if o.errorCode != 0 || !hasOwnOffset {
			continue
		}
		again := len(seen) > 0 && !slices.ContainsFunc(seen, func(earlier occurrence) bool { return samePosition(o, earlier) })
		survived := slices.ContainsFunc(copies, func(c occurrence) bool { return !m.guessed || sameEpoch(c, o) })
		if (survived || again) && !o.isStored() {
			o.partition.countedElsewhere[position{o.epoch, o.offset()}] = true
		}
		if again {
			t.report.count(o, -1)
		}
		seen = append(seen, o)
	}
	return len(seen) > 0
}

func samePosition(a, b occurrence) bool {
	return a.partition == b.partition && a.epoch == b.epoch && a.offset() == b.offset()
}

// mayBeDeleted reports whether the message may have had a copy that the log does not show. The log does not say which
// of several equal attempts has stored a copy.
func (m *message) mayBeDeleted() bool {
	notFound := func(o occurrence) bool { return o.offsetUnknown && o.first < 0 }
	old := func(o occurrence) bool { return o.offsetUnknown && o.logEnd < o.partition.readFrom }
	return slices.ContainsFunc(m.attempts, notFound) && slices.ContainsFunc(m.attempts, old)
}

func (t *trace) duplicated(m *message, copies []occurrence) {
	o := m.attempts[slices.IndexFunc(m.attempts, occurrence.isStored)]
	cause := o.resendReason() + ", and was sent again though its records were stored"
	if o.producer.Idempotent {
		cause = o.resendReason() + ", and was sent again with another producer epoch or sequence number"
	}
	t.find(audit.Duplicated, m, o, cause, advice.Join(o.avoidance(), m.againstDuplicates(o)), copies...)
}

// unknownStored reports a stored message whose producer saw no success, unless the acknowledgement of a later sequence
// number has shown it that a copy is stored.
func (t *trace) unknownStored(m *message, copies []occurrence) {
	confirmed := func(o occurrence) bool {
		// Its own offsets are acknowledged if a forgotten attempt has succeeded.
		acknowledged := o.partition.rangeAt(o.first) != nil && !o.partition.forgotAt.IsZero()
		return o.producer.Idempotent && (o.confirmed || acknowledged || t.confirmed[o.numbering] > o.batch.BaseSequence)
	}
	o := copies[0]
	tookItsOffsets := func(a *resolvedAttempt) bool { return a.falseDuplicate && a.first == o.first }
	switch {
	case !slices.ContainsFunc(copies, confirmed):
		t.find(audit.UnknownStored, m, o, o.resendReason()+", but its records were stored", m.againstUnknown(), o)
	case !o.partition.forgotAt.IsZero() && slices.ContainsFunc(o.partition.attempts, tookItsOffsets):
		t.report.omitRetries(t.name) // The acknowledgement of its offsets may be that of the other records.
	}
}

const notTold = ", and " + string(basis.NoAcks)

// neverStored reports a message that its producer counts as delivered, though it has no offset of its own.
func (t *trace) neverStored(m *message) {
	o := m.attempts[slices.IndexFunc(m.attempts, occurrence.countsAsDelivered)]
	switch {
	case o.sharedID:
		t.report.count(o, 1)
		t.find(audit.Lost, m, o, "another client had used the same producer id and sequence numbers, so the broker took the records "+
			"for a resend, as Kafka does", advice.Do("Create a new producer when the cluster is replaced."))
	case o.falseDuplicate:
		t.report.count(o, 1)
		t.find(audit.Lost, m, o, "the client gave the records the sequence numbers of earlier ones, so the broker took them "+
			"for a resend, as Kafka does: this is a defect in the client", againstReusedSequences(o.producer))
	case o.producer.Acks == 0:
		fix := advice.Join(o.againstSilence(o.partition.settings), t.againstLaterFaults(o.partition, o.producer, o.arrivedAt))
		t.find(audit.Lost, m, o, o.failureText+notTold, fix)
	case o.offsetUnknown:
		t.find(audit.Lost, m, o, "a broker acknowledged the records while leaders changed", o.partition.settings.replicated(o.producer))
	} // or else a fault has answered without the work, as the user asked
}

func (t *trace) abandoned(m *message) {
	o := m.first()
	cause := o.failureText + ", and was not sent again"
	fix := m.againstGivingUp()
	if len(m.attempts) > 1 {
		cause = o.failureText + ", and no retry has succeeded"
		if t.connected[o.producer.ClientID] { // It may still retry, so nothing points to a defect.
			fix = fix.Without(advice.SuspectLibrary)
		}
	}
	if last := m.lastAnswered(); last.errorCode != o.errorCode && last.errorCode != basis.NoResponse {
		cause += "; the last error was " + errorName(last.errorCode)
	}
	t.find(audit.Abandoned, m, o, cause, fix)
}

// find adds a finding about a message, which blames one of its attempts, and has the offsets of copies in that partition.
func (t *trace) find(kind audit.Kind, m *message, o occurrence, cause string, fix advice.Remedy, copies ...occurrence) {
	f := audit.Finding{
		Kind: kind, Topic: t.name, Partition: o.partition.id.Partition, First: -1, Last: -1, Count: 1,
		Producer: o.producer, Cause: cause, Time: o.respondedAt,
		Basis: basis.Finding{Response: basis.Response{ErrorCode: o.errorCode, Injected: o.injected}, Replicas: o.partition.settings.Brokers},
	}
	f.Basis.HadNoTopic = o.wentNowhere()
	f.Basis.LastErrorCode = m.lastAnswered().errorCode
	f.Basis.IsConnected = kind == audit.Abandoned && t.connected[o.producer.ClientID]
	if o.setback != nil && o.setback.Kind == advice.Failed {
		f.Basis.Response.ErrorCode = o.setback.ErrorCode
	}
	setRemedy(&f, fix)
	for _, c := range copies {
		if c.partition == o.partition {
			f.Last = c.offset()
			if f.First < 0 {
				f.First = f.Last
			}
		}
	}
	f.All = t.report.named(m.text(), f.First, o.timestampMs)
	t.noteSource(kind, f.Partition, source{m.last(), m.first().asOrigin()}, f.All...)
	t.report.addFrom(m.first().asOrigin(), f, o.events...)
}
