package engine

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/callsite"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/audit"
)

// This file has what a test is told although it passes.

// NothingAudited is the warning for a check of the audit that could not have failed.
const NothingAudited = "the audit has seen no records, so it cannot find a loss.\nCheck that the producer uses this cluster, and flush it."

const gaveUp = "minikafka: a producer has given up on records, or has yet to retry them. They were never acknowledged, " +
	"so they do not count as lost.\nTo fail the test in this case, pass the records that must arrive to %s."

const acksOneUntested = "Stopping a leader by hand does not test acks=1. The accident crash-before-replication does."

// NoteStopByHand precedes a fault that stops a broker after its followers have copied its records.
func (s *Stage) NoteStopByHand(broker int32) {
	owner := s.Owner()
	defer owner.lock()()
	for _, t := range append(slices.Collect(maps.Keys(s.tests.open)), owner) {
		t.sparedAcksOne = t.sparedAcksOne || s.Ledger.LeadsAcksOne(broker, t.past.ended)
	}
}

func (v *Verdict) warn(format string, args ...any) {
	v.Warnings = append(v.Warnings, "minikafka: "+fmt.Sprintf(format, args...))
}

// Warn adds a warning to the verdict of the next test that passes. An engine may hold its own locks during the call.
func (s *Stage) Warn(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.warnings = append(s.warnings, "minikafka: "+text)
}

func (s *Stage) takeWarnings() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	warnings := s.warnings
	s.warnings = nil
	return warnings
}

// NoteLeader records the broker that a test's wait for a leader has returned. If it is cut off from the
// controller, the test has probably meant to wait for its successor.
func (t *Test) NoteLeader(broker int32) {
	if t.stage.IsCutOff == nil || !t.stage.IsCutOff(broker) {
		return
	}
	defer t.lock()()
	if !slices.Contains(t.cutOff, broker) {
		t.cutOff = append(t.cutOff, broker)
	}
}

// warnOfDoubts adds the warnings of RequireNoLoss. own is the part of the report that the test has to answer for.
func (t *Test) warnOfDoubts(v *Verdict, own *audit.Report) {
	advice := ""
	if len(own.Find(audit.Abandoned)) > 0 {
		advice = fmt.Sprintf(gaveUp, callsite.Method(t.now().site, "Expect")) + "\n"
	}
	limits := basis.NotesAbout(own.Basis.Notes, append([]audit.Kind{audit.Abandoned}, failing...))
	switch {
	// Each warning is also a limit, so only further limits are doubts.
	case len(limits) > len(own.Warnings) || len(own.Find(audit.Unavailable)) > 0:
		v.Doubts = advice + t.text(t.Show(v.Report))
	case advice != "":
		v.Warnings = append(v.Warnings, advice+t.text(t.Show(v.Report)))
	case isEmpty(v.Report):
		v.warn(NothingAudited)
	default:
		v.warnOfOrder(own)
	}
}

func isEmpty(r *audit.Report) bool { return len(r.Producers)+len(r.Findings) == 0 }

// warnAtEnd adds the warnings of [Test.Judge], each once. hasDoubts is set if those of RequireNoLoss have the findings.
func (t *Test) warnAtEnd(v *Verdict, expected []string, hasDoubts bool) {
	v.Warnings = append(v.Warnings, t.stage.takeWarnings()...)
	if slices.Contains(v.Report.Limits, acksOneUntested) {
		v.Note = "minikafka: " + acksOneUntested
	}
	unlock := t.lock()
	cutOff, isInformed := t.cutOff, t.isInformed
	t.cutOff = nil
	t.sparedAcksOne = false
	t.isInformed = true
	unlock()
	for _, broker := range cutOff {
		v.warn("a wait for a leader returned broker %d, which was cut off from the controller but not yet fenced.\n"+
			"To get the next leader, first wait until the ISR has only the other brokers.", broker)
	}
	topics := t.SentTopics()
	if isInformed || len(expected)+len(topics) == 0 {
		return
	}
	unjudged := []string{unsettled} // The report's other notes are about rules that the calls of Sent do not need.
	if len(expected) > 0 {
		unjudged = basis.Unjudged(v.Report.Only(expected...).Basis.Notes, failing)
	}
	for _, topic := range topics {
		if total := v.Report.Basis.Sent[topic]; total.Successes == 0 {
			v.warn("all sends to %q have failed, so the test did not check their records. The first error was %.300q", topic, total.FirstError)
		}
		unjudged = append(unjudged, sent.Unread(topic))
	}
	unjudged = lists.Filter(v.Report.Unjudged, func(what string) bool { return slices.Contains(unjudged, what) })
	if !hasDoubts {
		v.warnOfFindings(t.Own(v.Report.Only(append(topics, expected...)...)), topics)
	}
	if len(unjudged) > 0 {
		v.warn("the audit could not check %s, so the expectations may be unmet", strings.Join(unjudged, ", "))
	}
}

// warnOfFindings describes what fails no test, in a report on the topics with promises. sentTopics are those of Sent.
func (v *Verdict) warnOfFindings(r *audit.Report, sentTopics []string) {
	ofSent := r.Only(sentTopics...)
	differs := func(f audit.Finding) bool { return f.Basis.Identified > int64(len(f.Basis.Promised)) }
	if all := lists.Filter(ofSent.Duplicated(), differs); len(all) > 0 {
		v.warn("some ids are in %q more often than they were sent with success. The audit lists them.", all[0].Topic)
	}
	if all := ofSent.Find(audit.Abandoned); len(all) > 0 {
		v.warn("a producer has given up on records for %q, or has yet to retry them, and the test has reported no error for them.\n"+
			"Wait for the result of each send before the test ends.", all[0].Topic)
	}
	if all := r.Find(audit.Unavailable); len(all) > 0 {
		v.warn("some records in %q are unavailable, which does not fail the test. %s.", all[0].Topic, all[0].Cause)
	}
	v.warnOfOrder(r)
}

// warnOfOrder describes the first reordering in a report, and repeats the report's own warnings.
func (v *Verdict) warnOfOrder(r *audit.Report) {
	if all := r.Find(audit.Reordered); len(all) > 0 {
		v.warn("some records in %q are reordered, which does not fail the test. The audit lists them. %s.", all[0].Topic, all[0].Cause)
	}
	for _, warning := range r.Warnings {
		v.warn("%s", warning)
	}
}
