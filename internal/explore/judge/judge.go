package judge

import (
	"slices"
	"sync"

	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/server/audit"
)

// judge carries out one call of Judge.
type judge struct {
	*History
	normal  *Normal // nil for a run without faults
	rules   Rules
	verdict Verdict
	// These remember their results, as they are asked for each missing record, and look at all the input.
	promiseOfRun func() promise
	topicsBehind func() []string
	// These note what was seen, whether or not it is a finding.
	missing, extra, deadLetters bool
}

// Judge judges a run. normal is nil if it is a run without faults.
func Judge(h *History, normal *Normal, rules Rules) Verdict {
	j := &judge{History: h.withoutEarlyAttempts(), normal: normal, rules: rules}
	j.promiseOfRun = sync.OnceValue(j.findPromiseOfRun)
	j.topicsBehind = sync.OnceValue(j.findTopicsBehind)
	j.verdict.Unjudged = slices.Clone(h.Audit.Unjudged)
	j.checkAcknowledged()
	j.checkCircles()
	if normal != nil {
		for _, name := range normal.Compared(rules) {
			j.checkOutput(normal.models[name])
		}
	}
	j.checkExpected()
	j.checkEnd()
	j.verdict.Outcome = j.outcome()
	return j.verdict
}

func (j *judge) sort(topic string) Sort {
	switch {
	case slices.Contains(j.rules.Ignored, topic):
		return Noise
	case j.normal == nil || slices.Contains(j.rules.Expected, topic):
		return Events
	}
	return j.normal.Sorts[topic]
}

// checkOutput compares an output with the normal one.
func (j *judge) checkOutput(m *model) {
	records := j.Outputs[m.name].Records
	if records == j.normal.Outputs[m.name].Records {
		return
	}
	d := m.Compare(records, m.due(j.History))
	if slices.Contains(j.rules.Expected, m.name) {
		// The audit counts the records, but it cannot see a repeated one hide a missing one.
		isOther := func(g match.Gap) bool { return !g.Certain || !m.work.Has(g.Item) }
		j.checkMissing(m, d, slices.DeleteFunc(d.Missing, isOther))
		return
	}
	j.checkMissing(m, d, d.Missing)
	j.checkTooLow(m, d)
	j.checkShared(m)
	j.checkExtra(m, d.Extra)
	j.checkTooHigh(m, d.TooHigh)
	j.checkOrder(m, records)
	j.checkUnexplained(m, d)
}

// checkUnexplained doubts the differences that may hide a loss. An unknown record may also be that of the bad input, or
// a dead letter in a log that has some without faults too.
func (j *judge) checkUnexplained(m *model, d *match.Difference) {
	j.missing = j.missing || d.Changed != "" || d.Unknown != ""
	isLog := m.name != Results && m.sort != Table
	switch {
	case !j.owesSameOutput():
	case d.Changed != "":
		j.doubt(m.name, d.Changed)
	case d.Unknown == "" || j.Accident.does(AddsBadInput):
	case !isLog || len(j.newlyMentioned(m, m.name)) == 0:
		j.doubt(m.name, d.Unknown)
	}
}

// checkEnd judges a hang and the user's check, unless they follow from another finding.
func (j *judge) checkEnd() {
	if j.verdict.Fails() {
		return
	}
	f := Finding{Kind: FailedCheck, Story: j.storyOfRun().lines()}
	switch {
	case j.verdict.has(Hung, ""):
	case j.End == TimedOut:
		j.addHang(f)
	case j.Objection == "" || (j.unfinished() && j.End != Failed):
	case j.Restarts > 0:
		j.add(explain(f, ObjectedAfterEnd))
	default:
		j.add(explain(f, Objected))
	}
}

// finding returns a finding about some gaps, with the story of the first.
func (m *model) finding(kind audit.Kind, gaps []match.Gap, s story) Finding {
	f := Finding{Kind: kind, Topic: m.name, Work: s.work, Story: s.lines()}
	for _, g := range gaps {
		f.Count += int64(g.Records)
		if len(f.Values) < valuesKept && g.Item != match.NoItem && m.sort != Counted {
			r := m.RecordOf(g.Item)
			f.Values = append(f.Values, r.Value)
			f.Quotes = append(f.Quotes, m.Show(r, g.Item))
		}
	}
	return f
}

func certain(gaps []match.Gap) []match.Gap {
	return slices.DeleteFunc(slices.Clone(gaps), func(g match.Gap) bool { return !g.Certain })
}

// addCompared adds a finding that rests on the normal run. Without an accident, it only shows that runs differ.
func (j *judge) addCompared(f Finding) {
	if j.normal != nil && !j.Accident.Happened {
		j.verdict.Deviates = true
		return
	}
	j.add(f)
}

// add adds a finding, or its records to one of the same mistake.
func (j *judge) add(f Finding) {
	all := j.verdict.Findings
	i := slices.IndexFunc(all, func(other Finding) bool { return other.Mistake == f.Mistake && other.Topic == f.Topic })
	if i < 0 {
		f.Fails = j.rules.fails(f.Kind)
		j.verdict.Findings = append(all, j.advise(f))
		return
	}
	room := valuesKept - len(all[i].Values)
	all[i].Count += f.Count
	all[i].Values = append(all[i].Values, f.Values[:min(len(f.Values), room)]...)
	all[i].Quotes = append(all[i].Quotes, f.Quotes[:min(len(f.Quotes), room)]...)
}

// suspect doubts a difference if it would fail the run as a finding of some kind.
func (j *judge) suspect(kind audit.Kind, output, difference string) {
	if j.rules.fails(kind) {
		j.doubt(output, difference)
	}
}

// doubt notes a difference, which completes a sentence about the output.
func (j *judge) doubt(output, difference string) {
	switch {
	case j.rules.Checked:
		j.omit("differences in " + output + " that only --check can judge")
	case !j.Accident.Happened:
		j.verdict.Deviates = true
	default:
		j.verdict.Doubts = append(j.verdict.Doubts, Doubt{output, output + " " + difference})
	}
}

func (j *judge) omit(what string) { j.verdict.Unjudged = append(j.verdict.Unjudged, what) }

func (j *judge) outcome() Outcome {
	findings := j.verdict.Findings
	switch {
	case len(j.verdict.Doubts) > 0 && !j.verdict.Fails():
		return Unclear
	case len(findings) > 0:
		worst := max(0, slices.IndexFunc(findings, func(f Finding) bool { return f.Fails }))
		return Outcome(KnownAs(findings[worst].Kind))
	case j.normal != nil && !j.Accident.Happened:
		return NotReached
	case j.End == Failed || !j.AllAccepted() || j.deadLetters:
		return GaveUp
	case j.unfinished() && (j.missing || j.Objection != ""):
		return Unfinished
	case j.extra && j.redelivered():
		return Outcome(audit.Redelivered)
	}
	return Fine
}
