package audit

import (
	"cmp"
	"slices"
	"time"
)

// copies returns the tries that are in the log, by partition and offset.
func (m *message) copies() (copies []sighting) {
	for _, s := range m.tries {
		if s.present(s.index) {
			copies = append(copies, s)
		}
	}
	byPlace := func(a, b sighting) int {
		return cmp.Or(cmp.Compare(a.part.id.Partition, b.part.id.Partition), cmp.Compare(a.offset(), b.offset()))
	}
	slices.SortStableFunc(copies, byPlace)
	return slices.CompactFunc(copies, func(a, b sighting) bool { return byPlace(a, b) == 0 })
}

// judge reports what has become of a message. A loss of acknowledged offsets is left to [evidence.losses].
func (t *trace) judge(m *message) {
	copies := m.copies()
	acknowledged := t.excuse(m, len(copies) > 0 || m.stray && t.overflowed)
	if len(copies) > 1 {
		t.surplus += int64(len(copies) - 1)
		t.duplicated(m, copies)
	}
	settled := m.told() && len(copies) > 0 || acknowledged
	switch {
	case settled && (len(m.tries) == 1 || m.first().who.Idempotent):
	case t.hidden(m):
		t.report.Omit("failed requests to "+t.name, "the log no longer shows, or does not show yet, what became of them")
	case settled:
	case len(copies) > 0:
		t.unanswered(m, copies)
	case m.told():
		t.neverStored(m)
	default:
		t.abandoned(m)
	}
}

// excuse lets a message count once, however often it was acknowledged, and not as lost if it has survived. It reports
// whether it has acknowledged offsets.
func (t *trace) excuse(m *message, survived bool) (acknowledged bool) {
	var counted sighting
	for _, s := range m.tries {
		if s.outcome != 0 || s.first < 0 || s.mistaken || s.unplaced {
			continue
		}
		again := acknowledged && (s.part != counted.part || s.epoch != counted.epoch || s.offset() != counted.offset())
		if (survived || again) && !s.present(s.index) {
			s.part.excused[place{s.epoch, s.offset()}] = true
		}
		if again {
			t.report.count(s, -1)
		}
		counted, acknowledged = s, true
	}
	return acknowledged
}

// hidden reports whether a copy or a resend of the message may be missing in the evidence.
func (t *trace) hidden(m *message) bool {
	if slices.ContainsFunc(m.tries, func(s sighting) bool { return s.unplaced && s.first < 0 && s.end < s.part.readFrom }) {
		return true
	}
	s := m.last()
	return !m.told() && !s.part.forgotAt.Before(s.arrived) && (m.stray || t.overflowed || s.end < s.part.readFrom)
}

// trouble says why the client may have sent a batch again.
func (x *exhibit) trouble() string {
	switch {
	case x.why != "":
		return x.why
	case x.who.library().resendsCalls && !x.overdue(x.answered):
		return "the request was acknowledged, but was part of a call that failed"
	case x.behind != nil:
		return "the request was sent after one that failed"
	}
	return "the request was answered too late for the client"
}

func (t *trace) duplicated(m *message, copies []sighting) {
	s := m.tries[slices.IndexFunc(m.tries, func(s sighting) bool { return s.present(s.index) })]
	cause := s.trouble() + ", and sent again though its records were stored"
	if s.who.Idempotent {
		cause = s.trouble() + ", and sent again with another producer epoch or sequence number"
	}
	t.find(Duplicated, m, s, cause, m.againstDuplicates(s), copies...)
}

// unanswered reports a stored message whose producer saw no success, unless the acknowledgement of a later sequence
// number has shown it that a copy is stored.
func (t *trace) unanswered(m *message, copies []sighting) {
	confirmed := func(s sighting) bool { return s.who.Idempotent && t.confirmed[s.epochOf()] > s.batch.BaseSequence }
	if s := copies[0]; !slices.ContainsFunc(copies, confirmed) {
		t.find(UnknownStored, m, s, s.trouble()+", but its records were stored", m.againstUnknown(), s)
	}
}

// neverStored reports a message that its producer counts as delivered, though it has no offset of its own.
func (t *trace) neverStored(m *message) {
	switch s := m.tries[slices.IndexFunc(m.tries, sighting.told)]; {
	case s.mistaken:
		t.report.count(s, 1)
		t.find(Lost, m, s, "the client gave the records the sequence numbers of earlier ones, so the broker took them "+
			"for a resend, as Kafka does: this is a defect of the client", s.who.againstReusedSequences())
	case s.who.Acks == 0:
		t.find(Lost, m, s, s.why+", and a producer with acks=0 is not told so", s.part.settings.replicated(s.who))
	case s.unplaced:
		t.find(Lost, m, s, "a broker acknowledged the records while leaders changed", s.part.settings.replicated(s.who))
	} // or else a fault has answered without the work, as the user asked
}

func (t *trace) abandoned(m *message) {
	s := m.first()
	cause := s.why + ", and not sent again"
	if len(m.tries) > 1 {
		cause = s.why + ", and the client gave up after more tries"
	}
	t.find(Abandoned, m, s, cause, m.againstGivingUp())
}

// find adds a finding about a message, which blames one of its tries, and has the offsets of copies in that partition.
func (t *trace) find(kind Kind, m *message, s sighting, cause, remedy string, copies ...sighting) {
	f := Finding{
		Kind: kind, Topic: t.name, Partition: s.part.id.Partition, First: -1, Last: -1, Count: 1,
		Producer: s.who, Cause: cause, Time: s.answered, Remedy: remedy,
	}
	for _, c := range copies {
		if c.part == s.part {
			if f.Last = c.offset(); f.First < 0 {
				f.First = f.Last
			}
		}
	}
	f.All = []Record{{Offset: f.First, Time: time.UnixMilli(s.stamp), Key: m.Key, Value: m.Value}}
	t.report.add(f, s.events...)
}
