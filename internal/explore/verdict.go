package explore

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/server/audit"
)

// The kinds of findings that the audit does not have.
const (
	Hung        audit.Kind = "hung"
	FailedCheck audit.Kind = "check"
)

// failing are the kinds that fail by default.
var failing = []audit.Kind{audit.Lost, audit.Duplicated, audit.Skipped, Hung}

// includedIn has the kinds that users know as another one.
var includedIn = map[audit.Kind]audit.Kind{audit.ReadThenLost: audit.Lost, audit.Missing: audit.Lost, audit.Extra: audit.Duplicated}

// The remedies for what the audit cannot explain.
const (
	commitLater = "commit after processing: commit an offset only when the results of its record are stored"
	checkError  = "check the error of each send, and retry for longer or fail; if there was no error, suspect the client library"
	flushFirst  = "flush before exit, and check the error of each send: fail if a record was not delivered"
	checkCommit = "check the error of each send and commit: repeat an aborted transaction, or fail"
	rewind      = "send the offset after the last record with each transaction, and repeat only transactions that were aborted"
	sameGroup   = "use the same group.id at each start"
	sendOnce    = "let an idempotent producer retry, instead of sending again after an error"
	exactlyOnce = "commit offsets and results in one transaction, or make processing idempotent"
	deadlines   = "give each call a time limit, and recover or fail; if the call has one, suspect the client library"
)

func (o *Options) fails(kind audit.Kind) bool {
	return kind == audit.BrokenPromise || kind == FailedCheck || slices.Contains(o.FailOn, kind) || slices.Contains(o.FailOn, includedIn[kind])
}

// verdict decides which findings of an audit are the program's fault.
type verdict struct {
	*Trial
	report *audit.Report
	// unfinished is set if the program has left input for its next start, and redelivered if it has got some again.
	unfinished, redelivered bool
}

func (t *Trial) judge(report *audit.Report) {
	v, r := verdict{Trial: t, report: report}, t.run
	if !t.Faultless() {
		v.unfinished = t.observed.committed < t.normal.committed
		v.redelivered = t.killed.Load() || report.Count(audit.Redelivered) > 0 || t.observed.count("ShareGroupHeartbeat") > 0 ||
			t.observed.count("OffsetFetch") > t.normal.count("OffsetFetch")
	}
	for _, f := range slices.Concat(report.Findings, v.uncommitted()) {
		if v.blame(&f) {
			v.add(f)
		}
	}
	switch {
	case r.Fails(): // the rest follows from that
	case r.Hung:
		v.add(audit.Finding{Kind: Hung, Remedy: deadlines})
	case r.Objection != "" && (!v.unfinished || t.options.InTest):
		v.add(audit.Finding{Kind: FailedCheck, Remedy: only(t.killed.Load(), "commit after processing, and make processing idempotent")})
	}
	r.Outcome, r.Audit, r.unjudged = v.outcome(), report.String(), report.Unjudged
}

func (v verdict) outcome() Outcome {
	switch r := v.run; {
	case len(r.Findings) > 0:
		worst := r.Findings[max(0, slices.IndexFunc(r.Findings, fails))]
		return Outcome(cmp.Or(includedIn[worst.Kind], worst.Kind))
	case !v.Faultless() && !v.reached():
		return NotReached
	case r.GaveUp:
		return GaveUp
	case v.unfinished && (r.Objection != "" || v.report.Count(audit.Missing) > 0):
		return Unfinished
	case v.redelivered && v.report.Count(audit.Extra) > 0:
		return Outcome(audit.Redelivered)
	}
	return Fine
}

// claimsSuccess reports whether the program has said that all its work is done.
func (v verdict) claimsSuccess() bool { return !v.run.GaveUp && !v.run.Hung && !v.unfinished }

// blame reports whether a finding counts, and fits its remedy to the program.
func (v verdict) blame(f *audit.Finding) bool {
	switch f.Kind {
	case audit.BrokenPromise, audit.Lost, audit.ReadThenLost:
		return true
	case audit.Skipped:
		return !v.Faultless()
	case audit.Duplicated, audit.Reordered:
		return !v.processedAgain(f)
	case audit.Abandoned:
		if v.Faultless() || !v.normal.erratic[f.Topic] || v.options.expects(f.Topic) || v.killed.Load() {
			break
		}
		f.Kind = audit.Missing // there is nothing else to compare with
		return v.blameMissing(f)
	case audit.Missing:
		return v.blameMissing(f)
	case audit.Extra:
		return v.blameExtra(f)
	default:
	}
	return v.options.fails(f.Kind) && f.Kind != audit.Redelivered
}

// processedAgain reports whether what looks like a producer's retry can come from input that was delivered again.
func (v verdict) processedAgain(f *audit.Finding) bool {
	return v.killed.Load() || v.redelivered && f.Producer != nil && f.Producer.Idempotent
}

func (v verdict) blameMissing(f *audit.Finding) bool {
	switch {
	case v.killed.Load():
		f.Cause, f.Remedy = "the offset of the input was committed before the output was stored", commitLater
	case v.observed.count("EndTxn", "AddPartitionsToTxn") > 0:
		f.Remedy = checkCommit
	case v.wentOn():
		f.Remedy = checkError
	default:
		f.Remedy = flushFirst
	}
	return v.claimsSuccess() && v.report.Count(audit.Lost, audit.ReadThenLost, audit.Skipped) == 0
}

// wentOn reports whether a partition has stored later records after the producer had given one up. Then no flush was missing.
func (v verdict) wentOn() bool {
	return slices.ContainsFunc(v.report.Find(audit.Abandoned), func(f audit.Finding) bool {
		return slices.ContainsFunc(v.report.Timeline, func(e audit.Event) bool {
			return e.Kind == audit.Acknowledged && e.Topic == f.Topic && e.Partition == f.Partition && e.Time.After(f.Time)
		})
	})
}

func (v verdict) blameExtra(f *audit.Finding) bool {
	explained := slices.ContainsFunc(v.run.Findings, func(f Finding) bool { return f.Kind == audit.Duplicated })
	endless := v.stopped != nil && v.options.expects(f.Topic)
	switch {
	case explained || endless || v.run.GaveUp || v.run.Hung:
		return false
	case v.observed.count("TxnOffsetCommit") > 0: // it means to process each record once
		f.Remedy = cmp.Or(only(v.killed.Load() && v.observed.groups > v.normal.groups, sameGroup), rewind)
	case v.redelivered:
		f.Kind, f.Cause, f.Remedy = audit.Redelivered, "the input was delivered again", exactlyOnce
		return v.options.fails(f.Kind)
	default:
		f.Remedy = only(!v.Faultless(), sendOnce)
	}
	return true
}

// uncommitted returns the records of a transaction that was left open. For the audit they may still be committed.
func (v verdict) uncommitted() (all []audit.Finding) {
	if v.report.Count(audit.Missing) > 0 || !v.openTransaction() {
		return nil
	}
	for _, x := range v.expected() {
		if n := x.Count + int64(len(x.Records)) - v.observed.outputs[x.Topic].count; n > 0 {
			all = append(all, audit.Finding{Kind: audit.Missing, Topic: x.Topic, Count: n, Cause: "a transaction was left open"})
		}
	}
	return all
}

// add adds a finding to the run, or its records to one with the same cause.
func (v verdict) add(a audit.Finding) {
	r := v.run
	f := Finding{Kind: a.Kind, Topic: a.Topic, When: r.Story, Why: a.Cause, Fix: a.Remedy, Fails: v.options.fails(a.Kind), Runs: []string{r.Name}}
	f.mistake, f.Replay = v.mistake(a), v.options.Replay(only(!v.Faultless(), r.Name))
	i := slices.IndexFunc(r.Findings, func(other Finding) bool { return other.mistake == f.mistake && other.Topic == f.Topic })
	if i < 0 {
		i, r.Findings = len(r.Findings), append(r.Findings, f)
	}
	sum := &r.Findings[i]
	sum.Count += a.Count
	for _, record := range a.Records[:min(len(a.Records), valuesShown-len(sum.Values))] {
		sum.Values = append(sum.Values, record.Value)
	}
	sum.Title = sum.title(r.Ending)
}

// mistake is equal for findings that one change of the program removes.
func (v verdict) mistake(f audit.Finding) string {
	switch {
	case f.Kind == Hung:
		return fmt.Sprint(f.Kind, v.step.Topic == "")
	case f.Remedy == checkError:
		return flushFirst
	case f.Kind == audit.Missing:
		return f.Remedy
	case f.Kind != audit.Extra && f.Producer != nil:
		return fmt.Sprint(cmp.Or(includedIn[f.Kind], f.Kind), f.Producer.Acks, f.Producer.Idempotent, strings.Contains(f.Remedy, "unclean"))
	}
	return string(f.Kind)
}
