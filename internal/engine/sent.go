package engine

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/audit/callsite"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// Sent records what the code under test has returned for records of a topic.
func (t *Test) Sent(topic string, calls ...sent.Call) error {
	if topic == "" {
		return fmt.Errorf("%w: Sent needs the name of a topic", cluster.ErrArgument)
	}
	if slices.ContainsFunc(calls, func(c sent.Call) bool { return c.ID == "" }) {
		return fmt.Errorf("%w: Sent needs an id that the record for %q contains, such as \"order-001\", but the id is empty", cluster.ErrArgument, topic)
	}
	if t.stage.HasEnded() {
		return fmt.Errorf("%w: call Sent before Close", cluster.ErrClosed)
	}
	isOwner := t == t.stage.Owner()
	defer t.lock()()
	if t.sent[topic] == nil {
		if err := t.beginSent(topic, isOwner); err != nil {
			return err
		}
	}
	t.sent[topic].Add(calls...)
	t.hasSent = true
	if t.site == "" && len(calls) > 0 {
		t.site = calls[0].Site
	}
	if !slices.Contains(t.topics, topic) {
		t.topics = append(t.topics, topic)
	}
	return nil
}

// beginSent adds the expectation that has the calls for a topic. The caller holds the lock.
func (t *Test) beginSent(topic string, isOwner bool) error {
	calls := t.stage.Ledger.Sent(topic)
	if t.idsVisible {
		calls.NoteVisible()
	}
	if err := t.expect(auditor.Expectation{Topic: topic, Sent: calls}, isOwner); err != nil {
		calls.End()
		return err
	}
	if t.sent == nil {
		t.sent = map[string]*sent.Calls{}
	}
	t.sent[topic] = calls
	return nil
}

// NoteIDsVisible records that another run of the test has found the ids of [Test.Sent] in their records. If only other
// records arrive in this run, its ids are lost.
func (t *Test) NoteIDsVisible() {
	defer t.lock()()
	t.idsVisible = true
}

// SentTopics returns the topics for which [Test.Sent] was called, sorted by name.
func (t *Test) SentTopics() []string { return slices.Sorted(maps.Keys(t.sentCalls())) }

// FailedSends returns the number of calls of [Test.Sent] with an error, and the first error of one topic.
func (t *Test) FailedSends() (sum int, example string) {
	for _, calls := range t.sentCalls() {
		count, first := calls.Failures()
		sum += count
		example = cmp.Or(example, first)
	}
	return sum, example
}

// SendResults returns what the calls of [Test.Sent] say about one of the [Test.SentTopics].
func (t *Test) SendResults(topic string) sent.Results { return t.sentCalls()[topic].Results() }

// InvalidBatch returns why a broker has refused a batch for one of the [Test.SentTopics] as invalid, or "".
func (t *Test) InvalidBatch(topic string) string { return t.sentCalls()[topic].Invalid() }

func (t *Test) sentCalls() map[string]*sent.Calls {
	defer t.lock()()
	return maps.Clone(t.sent)
}

// judgeSent adds the verdict on the calls of [Test.Sent]. A loss counts only in the topics at whose audit the test has not
// looked. Ids that no record contains always count, because the audit has no finding that the test could have seen.
func (t *Test) judgeSent(u *Unchecked, r *audit.Report, unchecked []string) {
	calls := t.sentCalls()
	for _, topic := range slices.Sorted(maps.Keys(calls)) {
		own := t.Own(r.Only(topic))
		switch {
		case calls[topic].Coverage().Unrecognized:
			title := fmt.Sprintf("No record of %q contains an id that was passed to %s, so nothing shows whether they arrived.",
				topic, callsite.Method(u.site, "Sent"))
			u.Unmet = callsite.Prefix(u.site, title) + "\n\n" + t.story(r)
			return
		case !slices.Contains(unchecked, topic):
		case namesSuccess(calls[topic], own.Find(audit.Lost, audit.ReadThenLost)):
			u.Unmet = t.Failure(r, "")
			return
		default:
			t.warnOfDuplicates(u, topic, calls[topic], own)
			u.warnOfSends(topic, calls[topic], own)
		}
	}
	u.warnOfOrder(t.Own(r.Only(unchecked...)))
	u.repeatWarnings(r)
}

// warnOfDuplicates adds a warning if a successful send is duplicated, and remembers it. For a send that has failed,
// its error stands in for the warning. r has only that topic.
func (t *Test) warnOfDuplicates(u *Unchecked, topic string, calls *sent.Calls, r *audit.Report) {
	duplicates := r.Duplicated()
	if namesSuccess(calls, duplicates) {
		u.warnOfFinding("some records are in %q more often than they were sent. "+
			"The audit lists them, and %s fails the test for them.", topic, callsite.Method(u.site, "RequireNoLoss"))
	} else {
		duplicates = lists.Filter(duplicates, func(f audit.Finding) bool { return isAboutIDs(calls, &f) })
	}
	defer t.lock()()
	t.warned = t.warned.with(seenOf(duplicates))
}

// isAboutIDs reports whether a finding comes from the calls. Only the audit's own findings have origins, but one from the
// calls gets some if it merges with an earlier test's. Then its records show it: each has the id and the time of a call.
// The id alone is not enough, because an earlier test may have used it too.
func isAboutIDs(calls *sent.Calls, f *audit.Finding) bool {
	if len(f.Basis.Origins) == 0 {
		return true
	}
	ids := calls.Tally()
	lacksCall := func(r audit.Record) bool { return !ids.HasCallAt(r.Value, r.Time) }
	return len(f.All) > 0 && !slices.ContainsFunc(f.All, lacksCall)
}

// warnOfSends adds the other warnings about a topic without a loss. r has only that topic.
func (u *Unchecked) warnOfSends(topic string, calls *sent.Calls, r *audit.Report) {
	if _, first := calls.Failures(); !calls.Succeeded(func(string) bool { return true }) {
		u.warn("all sends to %q have failed, so the test did not check their records. The first error was %.300q", topic, first)
	}
	if r.Count(audit.Abandoned) > 0 {
		u.warnOfFinding("a producer has given up on records for %q, or has yet to retry them, and the test has reported no error for them.\n"+
			"Wait for the result of each send before the test ends.", topic)
	}
}

// unjudgedBySent returns what leaves the calls for some topics in doubt. The report's other notes are about the audit's own
// rules, which the calls do not need.
func (t *Test) unjudgedBySent(topics []string, settled bool) (doubts []string) {
	calls := t.sentCalls()
	for _, topic := range topics {
		if calls[topic] != nil && calls[topic].Coverage().Unread {
			doubts = append(doubts, sent.Unread(topic))
		}
	}
	if !settled {
		doubts = append(doubts, unsettled)
	}
	return doubts
}

// namesSuccess reports whether a finding names the id of a successful send.
func namesSuccess(calls *sent.Calls, findings []audit.Finding) bool {
	named := map[string]bool{}
	for _, f := range findings {
		for _, r := range f.All {
			named[r.Value] = true
		}
	}
	return len(named) > 0 && calls.Succeeded(func(id string) bool { return named[id] })
}
