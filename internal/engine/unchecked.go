package engine

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/callsite"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// Unchecked is what a test has set up without noticing that it had no effect.
type Unchecked struct {
	// Unmet is the text of the audit if expected records are missing, and no audit was made after the
	// last expectation, or if [Test.NoLoss] finds a loss. It fails the test.
	Unmet string `json:"unmet"`
	// Warnings are other signs that the test may prove nothing.
	Warnings []string `json:"warnings"`
	// Doubts is the text of the audit if a check for losses has passed, but the audit has notes. Unlike the warnings,
	// it is subject to Python's warning filters, which can fail the test.
	Doubts string `json:"doubts,omitempty"`

	site string // of the test
	// ofFindings are the warnings about findings for which [Test.JudgeLosses] has a verdict of its own.
	ofFindings []string
}

// OmitFindings removes the warnings that [Test.JudgeLosses] would repeat.
func (u *Unchecked) OmitFindings() {
	u.Warnings = slices.DeleteFunc(u.Warnings, func(warning string) bool { return slices.Contains(u.ofFindings, warning) })
}

func (t *Test) noVerdict() Unchecked { return Unchecked{Warnings: []string{}, site: t.latestSite()} }

func (u Unchecked) String() string {
	return strings.TrimSpace(strings.Join(u.Warnings, "\n") + "\n" + u.Doubts + u.Unmet)
}

// NoteAudit records that the cluster's owner looks at the audit, and so decides for itself about its expectations so far.
func (s *Stage) NoteAudit() { s.Owner().noteAudit() }

// noteAudit covers the owner's expectations too, because the test's reports have them, unless its own replace them.
func (t *Test) noteAudit() {
	owner := t.stage.Owner()
	defer t.lock()()
	owner.topics = slices.DeleteFunc(owner.topics, func(topic string) bool {
		return !slices.ContainsFunc(t.expected, func(x auditor.Expectation) bool { return x.Topic == topic })
	})
	t.topics = nil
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

// HasUnchecked reports whether the owner has expectations that [Test.Unchecked] would have to judge.
func (s *Stage) HasUnchecked() bool {
	owner := s.Owner()
	defer owner.lock()()
	return len(owner.topics) > 0 || owner.hasSent
}

// watch remembers faults until they have applied. It leaves out those that only count requests, because a test may
// want to show that there are none.
func (t *Test) watch(h *faults.Handle, all []faults.Fault) {
	if !slices.ContainsFunc(all, func(f faults.Fault) bool { return f.Effect != faults.Observe }) {
		return
	}
	defer t.lock()()
	t.faults = append(slices.DeleteFunc(t.faults, hasApplied), h)
}

func hasApplied(h *faults.Handle) bool { return h.Hits() > 0 }

// NoteFault records that the test has added a fault. [Stage.AddFault] assumes that the owner has.
func (t *Test) NoteFault(id int) {
	owner := t.stage.Owner()
	defer t.lock()()
	if i := slices.IndexFunc(owner.faults, func(h *faults.Handle) bool { return h.Status().ID == id }); i >= 0 {
		t.faults = append(t.faults, owner.faults[i])
		owner.faults = slices.Delete(owner.faults, i, i+1)
	}
}

// NoLoss checks that no records are lost or duplicated, and that they are as expected. If it passes before an accident is
// over, the record may still be in its producer. [Test.Unchecked] then repeats the check.
func (t *Test) NoLoss() Unchecked {
	early := slices.ContainsFunc(t.stage.Accidents(), func(a Accident) bool { return !a.Over() })
	t.noteAudit()
	r := t.Report()
	u := t.JudgeLosses(r)
	t.setRepeat(early && u.Unmet == "")
	if early && isEmpty(r) {
		u.Warnings = []string{} // The records have yet to come.
	}
	return u
}

func (t *Test) setRepeat(repeat bool) {
	defer t.lock()()
	t.repeat = repeat
}

// WillRepeat reports whether [Test.Unchecked] has to repeat [Test.NoLoss].
func (t *Test) WillRepeat() bool {
	defer t.lock()()
	return t.repeat
}

// JudgeLosses is the verdict of RequireNoLoss, in every language, on a report of [Test.Report].
func (t *Test) JudgeLosses(r *audit.Report) Unchecked {
	return t.judge(r, t.Own(r), "The test fails because of "+callsite.Method(t.latestSite(), "RequireNoLoss")+".")
}

// failing are the kinds of findings that fail RequireNoLoss.
var failing = []audit.Kind{audit.Lost, audit.ReadThenLost, audit.Duplicated, audit.AbortedRead, audit.Missing, audit.Extra}

// judge gives the verdict on those findings of a report that the test has to answer for. reason is for [Test.Failure].
func (t *Test) judge(r, own *audit.Report, reason string) Unchecked {
	u := t.noVerdict()
	advice := ""
	if len(own.Find(audit.Abandoned)) > 0 {
		advice = fmt.Sprintf(gaveUp, callsite.Method(u.site, "Expect")) + "\n"
	}
	// Abandoned records do not fail the check, but it warns of them.
	limits := basis.NotesAbout(own.Basis.Notes, append([]audit.Kind{audit.Abandoned}, failing...))
	switch {
	case len(own.Find(failing...)) > 0:
		u.Unmet = t.Failure(r, reason)
	// Each warning is also a limit, so only further limits are doubts.
	case len(limits) > len(own.Warnings) || len(own.Find(audit.Unavailable)) > 0:
		u.Doubts = advice + t.story(r)
	case advice != "":
		u.Warnings = append(u.Warnings, advice+t.story(r))
	case isEmpty(r):
		u.warn(NothingAudited)
	default:
		u.warnOfOrder(own)
		u.repeatWarnings(own)
	}
	return u
}

// warnOfOrder describes the first reordering in a report, if it has one.
func (u *Unchecked) warnOfOrder(r *audit.Report) {
	if all := r.Find(audit.Reordered); len(all) > 0 {
		u.warnOfFinding("some records in %q are reordered, which does not fail the test. The audit lists them. %s.", all[0].Topic, all[0].Cause)
	}
}

func (u *Unchecked) repeatWarnings(r *audit.Report) {
	for _, warning := range r.Warnings {
		u.warnOfFinding("%s", warning)
	}
}

func isEmpty(r *audit.Report) bool { return len(r.Producers)+len(r.Findings) == 0 }

const gaveUp = "minikafka: a producer has given up on records, or has yet to retry them. They were never acknowledged, " +
	"so they do not count as lost.\nTo fail the test in this case, pass the records that must arrive to %s."

func (t *Test) story(r *audit.Report) string { return t.text(t.Show(r)) }

// Failure returns a report as the text of a failed test, which begins with a line of that test and its record. reason becomes
// a note, unless it is "".
func (t *Test) Failure(r *audit.Report, reason string) string {
	shown := t.Show(r)
	shown.Findings = slices.Clone(shown.Findings)
	for i, f := range shown.Findings {
		shown.Findings[i].Site = cmp.Or(f.Site, t.latestSite())
	}
	if reason != "" {
		shown.Limits = append([]string{reason}, shown.Limits...)
	}
	return t.text(shown)
}

// text prints a report that [Test.Show] has returned.
func (t *Test) text(shown *audit.Report) string {
	unlock := t.lock()
	framework := t.framework
	unlock()
	return strings.TrimSpace(shown.StringFor(framework))
}

// repeatNoLoss judges the findings that the test has not seen yet.
func (t *Test) repeatNoLoss() Unchecked {
	r := t.Report()
	unlock := t.lock()
	known := t.past.seen.with(t.seen)
	knownFailing := t.past.seen.with(t.seenFailing)
	unlock()
	// A record that the first check has shown as waiting for its retry may be duplicated by now.
	unseen := knownFailing.removeFrom(r)
	if len(unseen.Find(failing...)) == 0 {
		unseen = known.removeFrom(r)
	}
	return t.judge(r, unseen, "The test checked for losses before its accident was over, and the same check fails now.")
}

// Unchecked returns what the test has not noticed. It reports each thing once.
func (t *Test) Unchecked() Unchecked {
	unlock := t.lock()
	p := t.pending
	t.pending = pending{}
	unlock()

	u := t.noVerdict()
	if p.repeat {
		u = t.repeatNoLoss()
	}
	for _, h := range slices.DeleteFunc(p.faults, hasApplied) {
		status := h.Status()
		u.warn("fault %d (%s) never applied to a request.\nCheck its names, and add it before a Kafka client sends the request.",
			status.ID, status.Fault)
	}
	for _, broker := range p.cutOff {
		u.warn("a wait for a leader returned broker %d, which was cut off from the controller but not yet fenced.\n"+
			"To get the next leader, first wait until the ISR has only the other brokers.", broker)
	}
	if (len(p.topics) == 0 && !p.hasSent) || u.Unmet != "" {
		return u
	}
	if t != t.stage.Owner() && t.stage.HasEnded() {
		u.Unmet = "minikafka: the shared cluster was closed before the test's expectations were checked.\nClose it after its tests."
		return u
	}
	r, settled := t.report()
	t.judgeSent(&u, r.Only(append(t.SentTopics(), p.topics...)...), p.topics)
	r = r.Only(p.topics...)
	unjudged := basis.Unjudged(r.Basis.Notes, failing)
	if !p.expects {
		unjudged = t.unjudgedBySent(p.topics, settled)
	}
	switch {
	case u.Unmet != "" || len(p.topics) == 0:
	case len(r.Find(audit.Missing)) > 0:
		u.Unmet = t.Failure(r, "The test fails because expected records are missing, and it has not looked at the audit.")
	case len(r.Find(audit.Extra)) > 0:
		u.warnOfFinding("there are more records than expected in %q. The audit lists them as extra.", p.topics)
	case len(unjudged) > 0:
		u.warn("the audit could not check %s, so the expectations may be unmet", strings.Join(unjudged, ", "))
	}
	return u
}

func (u *Unchecked) warn(format string, args ...any) {
	u.Warnings = append(u.Warnings, "minikafka: "+fmt.Sprintf(format, args...))
}

func (u *Unchecked) warnOfFinding(format string, args ...any) {
	u.warn(format, args...)
	u.ofFindings = append(u.ofFindings, u.Warnings[len(u.Warnings)-1])
}

// NothingAudited is the warning for a check of the audit that could not have failed.
const NothingAudited = "the audit has seen no records, so it cannot find a loss.\nCheck that the producer uses this cluster, and flush it."
