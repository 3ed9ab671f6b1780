package judge

import (
	"testing"
	"time"
)

// then adds events.
func then(events ...Event) change {
	return func(h *History) { h.Events = append(h.Events, events...) }
}

// step returns an event about one offset of a partition.
func step(kind EventKind, topic string, partition int32, offset int64) Event {
	return Event{Kind: kind, Topic: topic, Partition: partition, Offset: offset, End: offset + 1}
}

// produce returns an event about a Produce request with one record.
func produce(kind EventKind, topic string, partition int32, value string, second time.Duration) Event {
	return Event{Kind: kind, Topic: topic, Partition: partition, Records: list(value), At: second * time.Second}
}

// lostB is the summary of a run that has lost the record "b".
func lostB(causes string) string { return "lost; " + causes + " 1 [b]" }

func TestCausesInAGroup(t *testing.T) {
	t.Parallel()
	lacksB := out("a", "c")
	hashed := all(reads("x", "y", "z"), job)
	unknown := lostB("commit-after-error early-commit")
	ownCause := func(h *History) { h.Accident.Causes = []Cause{Overwritten} }
	tryAll(t, map[string]trial{
		"the accident names its own cause":    {program: consumer, run: all(lacksB, had(Rebalances), ownCause), want: lostB("overwritten dropped-on-revoke early-commit")},
		"a kill is no ignored abort":          {program: all(consumer, asked("EndTxn")), run: all(lacksB, killed), want: lostB("early-commit")},
		"a send that a kill ends is no error": {program: consumer, run: all(lacksB, killed, saw(Sent, Noted, Committed, Interrupted)), want: lostB("early-commit")},
		"a refusal without a known commit":    {program: consumer, run: all(lacksB, saw(Sent, Noted, Refused)), want: unknown},
		"a refusal in another topic": {
			program: consumer, run: all(lacksB, saw(Noted), then(produce(Refused, "log", 0, "b", 0)), saw(Committed)), want: unknown,
		},

		"a retry topic follows the input":   {program: consumer, run: all(lacksB, retried("again", "b")), want: lostB("dropped-retry")},
		"a kill may have hit the retry":     {program: consumer, run: all(lacksB, retried("retry", "b"), killed), want: lostB("early-commit")},
		"a usual step is no retry topic":    {program: all(consumer, retried("step", "a", "b", "c")), run: lacksB, want: unknown},
		"a changelog is no retry topic":     {program: consumer, run: all(lacksB, retried("app-changelog", "b")), want: unknown},
		"untraced/something was retried":    {program: hashed, run: all(lacksB, retried("retry", "y")), want: lostB("dropped-retry commit-after-error early-commit")},
		"untraced/the retry topic is empty": {program: hashed, run: all(lacksB, retried("retry")), want: unknown},
	})
}

// An instance that fetches a record again and sends nothing has either skipped it, or committed it and been killed.
func TestCausesOfASkippedRecord(t *testing.T) {
	t.Parallel()
	lacksB := out("a", "c")
	hit, commits := []EventKind{Fetched, Noted}, []EventKind{Fetched, Committed, Noted}
	skipped, committedFirst := lostB("taken-for-done early-commit"), lostB("early-commit taken-for-done")
	slow := all(consumer, saw(Fetched), then(Event{Kind: Committed, At: time.Second}))
	forget := func(h *History) { h.Events = nil }
	tryAll(t, map[string]trial{
		"the last instance commits it":      {program: consumer, run: all(lacksB, instances(hit, commits)), want: skipped},
		"it is killed after the commit":     {program: consumer, run: all(lacksB, instances(hit, commits, nil)), want: committedFirst},
		"it commits quicker than usual":     {program: slow, run: all(lacksB, forget, instances(hit, commits, nil)), want: skipped},
		"the kill has hidden the commit":    {program: consumer, run: all(lacksB, instances(hit, hit, []EventKind{Began})), want: committedFirst},
		"it has sent the record, after all": {program: consumer, run: all(lacksB, killed, saw(Fetched, Noted, Fetched, Sent, Committed)), want: lostB("early-commit")},
	})
}

func TestCausesWithoutAGroup(t *testing.T) {
	t.Parallel()
	lacksB := out("a", "c")
	ownOffsets := all(consumer, committed(0), readOn(3))
	refetched := all(lacksB, saw(Fetched, Noted, Fetched))
	afterError := lostB("answer-after-error early-answer")
	sentB := func(next Event) change { return all(lacksB, then(produce(Sent, "out", 0, "b", 2), next)) }
	tryAll(t, map[string]trial{
		"the handler of a job fails":      {program: job, run: all(lacksB, had(FailsHandler)), want: lostB("skipped-on-error")},
		"own offsets/skips at a restart":  {program: ownOffsets, run: all(refetched, killed), want: lostB("early-position taken-for-done")},
		"own offsets/has never restarted": {program: ownOffsets, run: refetched, want: lostB("never-stored")},

		"call/the service also consumes":   {program: all(reads("x"), serves("/orders/1", "/orders/2")), run: out("/orders/1"), want: "lost; answer-after-error..."},
		"call/accepted after a refusal":    {program: endpoint, run: all(lacksB, saw(Sent, Refused, CallAccepted)), want: afterError},
		"call/accepted at an unknown time": {program: endpoint, run: all(lacksB, saw(Sent, Refused)), want: afterError},
		"call/the refusal may be another's": {
			program: serves("b", "b", "b"), want: afterError,
			run: all(out("b", "b"), saw(CallAccepted, Refused)),
		},

		// A later record that is stored in the same partition shows that no flush was missing.
		"flush/a later record is stored": {program: job, run: sentB(produce(Stored, "out", 0, "c", 3)), want: lostB("ignored-error")},
		"flush/it is only sent":          {program: job, run: sentB(produce(Sent, "out", 0, "c", 3)), want: lostB("never-stored")},
		"flush/it was stored earlier":    {program: job, run: sentB(produce(Stored, "out", 0, "c", 1)), want: lostB("never-stored")},
		"flush/in another partition":     {program: job, run: sentB(produce(Stored, "out", 1, "c", 3)), want: lostB("never-stored")},
		"flush/in another topic":         {program: job, run: sentB(produce(Stored, "log", 0, "c", 3)), want: lostB("never-stored")},
		"flush/it is the same record":    {program: job, run: sentB(produce(Stored, "out", 0, "b", 3)), want: lostB("never-stored")},
	})
}

func TestAddedPartitions(t *testing.T) {
	t.Parallel()
	added := all(had(AddsPartitions), func(h *History) { h.Sources["in"].Passed[1] = 0 })
	fetched := all(added, then(step(Fetched, "in", 1, 0)))
	notFetched := all(added, then(step(Began, "in", 1, 0), step(Fetched, "in", 0, 0), step(Fetched, "other", 1, 0)))
	// These results name the partition of their input.
	rows, moved := all(reads("o-1", "o-2"), wrote(Results, "o-1|p0", "o-2|p0")), wrote(Results, "o-1|p0", "o-2|p1")
	totals := all(reads("a", "a"), wrote(Results, "p0|2"))
	hung := all(had(AddsPartitions), ended(TimedOut), saw(Noted))
	tryAll(t, map[string]trial{
		"rows may name the new partition": {program: rows, run: all(moved, fetched), want: "fine", omits: "the contents of --results"},
		"and so may totals":               {program: totals, run: all(wrote(Results, "p0|1", "p1|1"), fetched), want: "fine"},
		"unless it was never fetched":     {program: rows, run: all(moved, notFetched), want: "unclear..."},
		"a lost record was never fetched": {program: consumer, run: all(out("a", "c"), added), want: lostB("reset-to-end")},
		"a lost record was fetched":       {program: consumer, run: all(out("a", "c"), added, saw(Fetched)), want: lostB("early-commit")},
		"a call is never fetched":         {program: endpoint, run: all(out("a", "c"), had(AddsPartitions)), want: lostB("early-answer")},
		"hangs without a group":           {program: consumer, run: hung, want: "hung; fixed-partitions 0 []"},
		"hangs in a group":                {program: consumer, run: all(hung, asked("JoinGroup")), want: "hung; stuck 0 []"},
		"hangs after a fetch":             {program: consumer, run: all(hung, saw(Fetched)), want: "hung; stuck 0 []"},
	})
}

func TestCauseNeverContradictsTheHistory(t *testing.T) {
	t.Parallel()
	lacksB := out("a", "c")
	refused := all(lacksB, had(RefusesWrite), saw(Sent, Noted, Refused))
	failed := then(Event{Kind: CallFailed, Call: 2})
	sink := all(reads("a", "b"), wrote(Results, "a", "b"))
	tryAll(t, map[string]trial{
		"it has exited after the error": {program: job, run: all(refused, restarted), want: lostB("marked-as-sent")},
		"it has exited only later":      {program: job, run: all(refused, then(produce(Stored, "out", 0, "c", 3)), restarted), want: lostB("ignored-error")},
		"it has exited in its handler":  {program: consumer, run: all(lacksB, had(FailsHandler), restarted), want: lostB("unknown")},
		"a sink has no send to fail":    {program: sink, run: wrote(Results, "a"), want: lostB("early-commit")},
		"the caller got the error":      {program: endpoint, run: all(refused, failed, saw(CallAccepted)), want: lostB("half-done")},
		"in records that look alike":    {program: serves("b", "b"), run: all(out("b"), killed, saw(Noted), failed), want: "lost; half-done early-answer..."},
		"but not that of the repeat":    {program: endpoint, run: all(refused, failed, saw(Sent, Refused, CallAccepted)), want: "lost; answer-after-error..."},
	})
	if f := (&History{}).advise(explain(Finding{}, Unknown)); f.Why+f.Fix != "" {
		t.Errorf("an unknown cause has advice: %+v", f)
	}
}

func TestStoredRecordIsNotBlamedOnItsProducer(t *testing.T) {
	t.Parallel()
	relays := func(h *History) {
		wrote(Results, "bill a", "bill b", "bill c")(h)
		h.End = Stopped
		h.Input = Input{Records: 3, Delivered: true}
		h.Sources = map[string]Source{}
		retried("orders", "a", "b", "c")(h)
	}
	lacksBill := all(wrote(Results, "bill a", "bill c"), killed)
	tryAll(t, map[string]trial{
		"the order is stored": {program: relays, run: lacksBill, want: "lost; early-commit..."},
		"it is missing too":   {program: relays, run: all(lacksBill, retried("orders", "a", "c")), want: "lost; marked-as-sent..."},
	})
}
