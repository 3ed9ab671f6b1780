package auditor

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/server/audit"
)

// This file lets the applications of a [history] call Sent, and checks the report that has these calls.

// habit is what an application passes to Sent.
type habit int

const (
	// passesResult passes what its producer was told.
	passesResult habit = iota
	// ignoresErrors reports a success when its producer is done, whatever the result.
	ignoresErrors
	// returnsEarly reports a success before its producer has sent the record.
	returnsEarly
	// stopsWaiting reports an error for some records that are delivered.
	stopsWaiting
	// skipsCalls makes no call for some records.
	skipsCalls
)

// applications have their own random numbers, so that a change of their habits leaves the histories as they are.
type applications struct {
	random *rand.Rand
	habits map[*simulatedProducer]habit
	calls  [equalTopic]*sent.Calls
	// unsent are the records that no producer has sent to a broker.
	unsent []*simulatedRecord
}

func newApplications(seed uint64, l *Ledger) *applications {
	a := &applications{random: rand.New(rand.NewPCG(seed, 2)), habits: map[*simulatedProducer]habit{}}
	for topic := range byte(equalTopic) {
		a.calls[topic] = l.Sent(topicName(topic))
	}
	return a
}

// begin notes that an application has given a record to its producer.
func (a *applications) begin(r *simulatedRecord) {
	p := r.producer
	if _, known := a.habits[p]; !known {
		a.habits[p] = pick(a.random, passesResult, ignoresErrors, returnsEarly, stopsWaiting, skipsCalls)
	}
	if a.habits[p] == returnsEarly && !p.transactional {
		r.calledEarly = true
		a.call(r, callSucceeded)
	}
}

// finish makes the remaining calls, and some for records that have never left their producers.
func (a *applications) finish(records []*simulatedRecord) {
	for _, r := range records {
		habit, sometimes := a.habits[r.producer], a.random.IntN(4) == 0
		switch {
		case r.calledEarly || (habit == skipsCalls && sometimes):
		case habit == stopsWaiting && sometimes:
			a.call(r, callFailed)
		case r.delivered() || habit == ignoresErrors:
			a.call(r, callSucceeded)
		default:
			a.call(r, callFailed)
		}
		if a.random.IntN(100) == 0 {
			unsent := &simulatedRecord{producer: r.producer, value: "unsent-" + r.value}
			a.unsent = append(a.unsent, unsent)
			a.call(unsent, pick(a.random, callSucceeded, callFailed))
		}
	}
}

// call passes the value of a record as its id. Each application has one goroutine.
func (a *applications) call(r *simulatedRecord, result call) {
	if p := r.producer; p.topic != equalTopic {
		r.call = result
		a.calls[p.topic].Add(sent.Call{ID: r.value, Failed: result == callFailed, Caller: p.goroutine})
	}
}

func (h *history) reportWithSent() *audit.Report {
	var expected []Expectation
	for topic := range byte(equalTopic) {
		expected = append(expected, Expectation{Topic: topicName(topic), Sent: h.applications.calls[topic]})
	}
	return h.ledger.ReportExpecting(h, expected...)
}

// checkSent returns all that is wrong with the report that has the calls of Sent.
func (m *model) checkSent(withSent *audit.Report) (wrong []string) {
	for topic := range byte(equalTopic) {
		name := topicName(topic)
		records := slices.DeleteFunc(slices.Concat(m.records, m.applications.unsent), func(r *simulatedRecord) bool { return r.producer.topic != topic })
		hasID := func(r *simulatedRecord) bool { return r.call != noCall && r.copies > 0 }
		logIsWhole := !m.retention && !m.compaction
		unrecognized := slices.Contains(withSent.Unjudged, sent.Unrecognized(name))
		switch {
		case logIsWhole && slices.Contains(withSent.Unjudged, sent.Unread(name)), logIsWhole && unrecognized && slices.ContainsFunc(records, hasID):
			wrong = append(wrong, "with Sent, it has no reason not to judge "+name)
		case !unrecognized:
			for kind := range specificationWithSent {
				wrong = append(wrong, m.checkKindWithSent(withSent, kindInTopic{kind, name}, records))
			}
		}
	}
	return slices.DeleteFunc(wrong, func(text string) bool { return text == "" })
}

// checkKindWithSent says what is wrong with the findings of one kind in one topic, or returns "".
func (m *model) checkKindWithSent(withSent *audit.Report, what kindInTopic, records []*simulatedRecord) string {
	demands := m.demandsWithSent
	if slices.Contains(withSent.Unjudged, sent.Unread(what.topic)) {
		demands = m.demandsWithoutLog
	}
	before, after := timesNamed(m.report, what), timesNamed(withSent, what)
	for _, r := range records {
		must, may := demands(what.kind, r)
		if r.call == noCall { // It keeps its findings, unless too little is remembered to show that it has no id.
			may = before[r.value] > 0
			must = may && !omitsKind(withSent, what.kind, what.topic)
		}
		switch n := after[r.value]; {
		case n > 0 && !may:
			return fmt.Sprintf("with Sent, it invents that %s in %s is %s: %+v %+v", r.value, what.topic, what.kind, r.fate, r.circumstances)
		case n == 0 && must:
			return fmt.Sprintf("with Sent, it misses that %s in %s is %s: %+v %+v", r.value, what.topic, what.kind, r.fate, r.circumstances)
		case n > 1 && r.call != noCall:
			return fmt.Sprintf("with Sent, it reports %d times that %s in %s is %s", n, r.value, what.topic, what.kind)
		}
	}
	return ""
}

// demandsWithSent says whether the report must have a finding for a record with a call, and whether it may. Both are what the
// specification says, except in the cases that docs/reference/AUDIT.md lists. The counts need only the log, so tiny bounds hide nothing.
func (m *model) demandsWithSent(kind audit.Kind, r *simulatedRecord) (must, may bool) {
	holds := specificationWithSent[kind](r.fate)
	switch {
	case kind == audit.Reordered: // Only an early call shows the order of sending. A proxy cannot tell apart the records that have had one offset.
		return holds && r.calledEarly && !m.ledger.Outside, holds
	case r.unstable || (r.leaks > 0 && r.delivered()): // Consumers do not get that copy yet, or only by the loss of a marker.
		return false, holds || kind == audit.Lost
	case kind == audit.Lost && r.stored > 1 && omitsKind(m.report, audit.Lost, topicName(r.producer.topic)): // A lost offset counts even if its record has another copy.
		return holds, r.call == callSucceeded
	}
	return holds, holds
}

// demandsWithoutLog is demandsWithSent after retention or compaction has removed records.
func (m *model) demandsWithoutLog(kind audit.Kind, r *simulatedRecord) (must, may bool) {
	must, may = m.demandsWithSent(kind, r)
	remembersAll := m.ledger.bounds == defaultBounds && !m.ledger.Outside
	switch {
	case r.wrongMarker || r.commitLost: // Only the log had its marker.
		return false, true
	case kind == audit.Reordered: // It may take the second copy for the only one.
		return false, may || (r.copies > 1 && !remembersAll)
	case kind == audit.Abandoned && !remembersAll: // Nothing shows that no other record had its id.
		return false, specificationWithSent[audit.Lost](r.fate)
	}
	return must && remembersAll, may
}

// timesNamed counts the records of some findings by their values. [audit.Lost] also stands for [audit.ReadThenLost].
func timesNamed(r *audit.Report, what kindInTopic) map[string]int {
	times := map[string]int{}
	for _, f := range r.Findings {
		if f.Topic == what.topic && (f.Kind == what.kind || (what.kind == audit.Lost && f.Kind == audit.ReadThenLost)) {
			for _, record := range f.All {
				times[cmp.Or(record.ID, record.Value)]++
			}
		}
	}
	return times
}
