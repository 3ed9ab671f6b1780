package auditor

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/resend"
)

// This file groups the occurrences of each payload into messages. The rules that it applies are in internal/audit/resend.

// message is a record that an application gave to its producer once.
type message struct {
	attempts []occurrence // in the order in which they were sent
	// unjudged is that of its payload. traced is false if it has none, and only counts for the order.
	unjudged *record
	traced   bool
	// repeated is set if the application has sent other messages with this payload.
	repeated bool
	// guessed is set if its attempts can also be several equal messages.
	guessed bool
}

func (m *message) first() occurrence { return m.attempts[0] }

func (m *message) last() occurrence { return m.attempts[len(m.attempts)-1] }

// lastWith returns the last attempt that has some property, or else the last one.
func (m *message) lastWith(property func(occurrence) bool) occurrence {
	for _, o := range slices.Backward(m.attempts) {
		if property(o) {
			return o
		}
	}
	return m.last()
}

// countsAsDelivered reports whether the producer can count the message as delivered.
func (m *message) countsAsDelivered() bool {
	return slices.ContainsFunc(m.attempts, occurrence.countsAsDelivered)
}

// text returns the key and the value, or nil if they are not remembered.
func (m *message) text() *text {
	for _, o := range m.attempts {
		if o.text != nil {
			return o.text
		}
	}
	return nil
}

// sameEpoch reports whether two batches have the same producer id and epoch, so that brokers keep their order,
// and recognize resends.
func sameEpoch(a, b occurrence) bool {
	return a.batch.ProducerID >= 0 && a.batch.ProducerID == b.batch.ProducerID && a.batch.ProducerEpoch == b.batch.ProducerEpoch
}

func byArrival(a, b occurrence) int {
	return cmp.Or(a.arrivedAt.Compare(b.arrivedAt), cmp.Compare(a.order, b.order), cmp.Compare(a.offset(), b.offset()))
}

// bySending is the order in which occurrences were sent. Timestamps come first, because a paused broker reads
// the first attempt after another broker has read the second.
func bySending(a, b occurrence) int {
	return cmp.Or(cmp.Compare(a.timestampMs, b.timestampMs), byArrival(a, b))
}

// messages groups all occurrences into messages, and frees the payloads.
func (t *trace) messages() []*message {
	all := make([]*message, 0, len(t.payloads))
	var described []resend.Occurrence
	for i, p := range t.payloads {
		t.payloads[i] = nil
		slices.SortFunc(p.occurrences, bySending)
		described = describe(described[:0], p.occurrences)
		g := resend.Group(described, p.common)
		for _, m := range g.Messages {
			all = append(all, t.message(p, m))
		}
		for _, pair := range g.Possible {
			t.noteIfPossiblyResent(p.occurrences[pair[0]], p.occurrences[pair[1]])
		}
	}
	return all
}

// noteIfPossiblyResent says in the report that a new message can also be a resend, for which there is no evidence.
func (t *trace) noteIfPossiblyResent(acked, next occurrence) {
	if acked.isStored() && next.isStored() {
		text := fmt.Sprintf("Records of %s are possibly duplicated: %s sent equal records again, and may have timed out. "+
			"But no broker saw a reason for a retry, so the application may have sent them on purpose. "+
			"To be sure, tell the audit which records to expect.", t.name, next.producer.Describe())
		addNote(t.report.Report, basis.Note{Text: text, Topic: t.name, Kind: basis.MayBeDuplicate})
	}
}

// message returns a message with the occurrences that its ids stand for.
func (t *trace) message(p *payload, m *resend.Message) *message {
	if m.Repeated {
		t.report.repeats[t.name] = true
	}
	if m.Guessed {
		t.report.omit(t.name, needAttempts, "equal records in "+t.name,
			"one that follows a failure may be a resend or a new record. Use distinct values, or tell the audit which records to expect")
	}
	return &message{attempts: attemptsOf(m, p.occurrences), unjudged: p.unjudged, traced: true, repeated: m.Repeated, guessed: m.Guessed}
}

func attemptsOf(m *resend.Message, occurrences []occurrence) []occurrence {
	attempts := make([]occurrence, len(m.Attempts))
	for i, o := range m.Attempts {
		attempts[i] = occurrences[o.ID]
	}
	return attempts
}

// describe appends what the rules need of some occurrences. Their ids are their indexes.
func describe(all []resend.Occurrence, occurrences []occurrence) []resend.Occurrence {
	all = slices.Grow(all, len(occurrences))
	for i, o := range occurrences {
		if o.described == nil {
			o.described = o.describe()
		}
		all = append(all, resend.Occurrence{
			Attempt: o.described, ID: i, TimestampMs: o.timestampMs, Sequence: o.batch.BaseSequence + o.index,
			IsSendTime: o.isSendTime(o.timestampMs), Repeated: o.known(isRepeated),
		})
	}
	return all
}

// describe returns all that the rules may know of an attempt.
func (a *resolvedAttempt) describe() *resend.Attempt {
	b, library := &a.batch, libraryOf(a.producer)
	d := &resend.Attempt{
		Partition: a.partition.id.Partition, Acks: a.producer.Acks, Conn: resend.Connection{Broker: a.conn.broker, Number: a.conn.number},
		ArrivedAt: a.arrivedAt, RespondedAt: a.respondedAt, CommittedAt: a.committedAt,
		ProducerID: b.ProducerID, ProducerEpoch: b.ProducerEpoch, CRC: b.CRC, WithinMillisecond: b.BaseTimestamp >= b.MaxTimestamp,
		KeepsTimestamps: library.KeepsTimestamps, ResendsCalls: library.ResendsCalls,
		Evidence: a.Evidence,
	}
	// The cluster's own producer has no connection. It is told if a broker has ended before it has written the batch.
	isTold := seeds(a.producer) && a.first < 0 && !a.offsetUnknown
	if a.errorCode == basis.NoResponse && !isTold {
		d.Response = resend.None
	} else if a.errorCode != 0 {
		d.Response = resend.Refused
	}
	return d
}

// resendReason says why the client may have sent a batch again. It begins the cause of a finding.
func (a *resolvedAttempt) resendReason() string {
	switch {
	case a.errorCode != 0:
		return a.failureText
	case libraryOf(a.producer).ResendsCalls && !a.delayed:
		return "the request was acknowledged, but was part of a call that failed"
	case a.BehindFailure != 0:
		return "the request was sent after one that failed"
	case a.setback != nil:
		return "the request got its response too late for the client because " + a.setback.String()
	}
	return "the request got its response too late for the client"
}
