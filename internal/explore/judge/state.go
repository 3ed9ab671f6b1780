package judge

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/internal/explore/rows"
	"github.com/minikafka/minikafka/server/audit"
)

// checkState judges the rows of an output by control runs. It reports whether that has settled all of the difference.
func (j *judge) checkState(m *model, d difference) (settled bool) {
	switch {
	case m.state == nil || !j.owesState():
		return false
	case m.Layout == match.Log:
		return j.checkStateOfLog(m, d)
	case !d.BeyondMarkers() && d.changed.Empty():
		return false
	}
	seen := m.table.Changes(j.Outputs[m.name].Records)
	if seen.Empty() { // a serial id has passed for a marker
		d.KeepOnlyRepeats()
		return false
	}
	return j.explainRows(m, seen)
}

// owesState reports whether the final state must be the usual one, and no loss explains a difference yet.
func (j *judge) owesState() bool {
	alreadyLost := j.verdict.has(audit.Missing, "") && j.rules.fails(audit.Lost)
	return j.Accident.Happened && j.promiseOfRun() != excused && !alreadyLost && !j.lossExplained()
}

// checkStateOfLog is checkState for a log. Where that has markers, they say more than its rows can.
func (j *judge) checkStateOfLog(m *model, d difference) (settled bool) {
	seen := m.state.table.Changes(j.Outputs[m.name].Records)
	switch {
	case d.LacksMarkers() || (seen.Empty() && !d.BeyondMarkers()):
	case j.accumulates(m):
		if !seen.Empty() && !j.explainRows(m.state, seen) {
			j.doubtRows(m, seen, seen.String())
		}
		j.skipSteps(m, d)
	case d.HasUnknown() && !seen.Empty():
		return j.explainRows(m.state, seen)
	}
	return false
}

// skipSteps forgets the differences in the steps of a running total. But events with serial ids look like such steps.
// So if each work item has a record without faults, too few records stay in doubt, unless the total has explained them.
func (j *judge) skipSteps(m *model, d difference) {
	missing := slices.Clone(d.Missing)
	d.KeepOnlyMarkers()
	tooFew := m.Records.Len() >= m.Work.Len() && j.Outputs[m.name].Records.Len() < m.Records.Len()
	if tooFew && !j.verdict.has(audit.Lost, m.name) && !j.deadLetters {
		for i := range missing {
			missing[i].Certain = false
		}
		d.Missing = missing
	}
}

// accumulates reports whether the last record of a key in a log depends on earlier input, as a running total does. A
// control run finds that out: it withholds the first input about a key that has several records.
func (j *judge) accumulates(m *model) bool {
	key, repeats := m.Records.RepeatedKey()
	inputs := j.normal.inputs()
	if !repeats || len(inputs) == 0 {
		return false
	}
	first := slices.IndexFunc(inputs, func(in input) bool { return in.record.Key == key || strings.Contains(in.record.Value, key) })
	e := j.experiment(m.state, Change{Withheld: []Place{inputs[max(0, first)].Place}})
	return e.changes.Column() != ""
}

// explainRows looks for the control run that explains some changed rows, and judges what it has found.
func (j *judge) explainRows(m *model, seen rows.Changes) (explained bool) {
	if seen.OnlyReordersWords() { // as a set may do in any run, and so in any control run
		return false
	}
	e, explainsAll := j.search(m, seen)
	if e.Control == nil || j.differsAnyway(m, e) {
		return false
	}
	allowed := j.allowed()
	without := func(places, excused []Place) []Place {
		return slices.DeleteFunc(slices.Clone(places), func(p Place) bool { return slices.Contains(excused, p) })
	}
	if !explainsAll {
		seen = e.changes
	}
	j.checkWithheld(m, seen, e, without(e.Change.Withheld, allowed.Withheld))
	j.checkRepeated(m, seen, slices.Compact(without(e.Change.Repeated, allowed.places())))
	if late := without(e.Change.Late, allowed.places()); len(late) > 0 {
		f, _ := j.findingOfRows(m, audit.Lost, seen, late, "came again at the end")
		j.add(explain(f, j.causesOfOverwrite()...))
	}
	return explainsAll || j.verdict.Fails()
}

func (j *judge) causesOfOverwrite() []Cause {
	switch {
	case slices.Contains(j.Accident.Causes, Overwritten):
		return []Cause{Overwritten}
	case j.normal.readsSeveralPartitions():
		return []Cause{Overtaken, Unordered}
	}
	return []Cause{Overtaken}
}

// checkWithheld judges input without which a control run has the same rows. It is lost if it was promised.
func (j *judge) checkWithheld(m *model, seen rows.Changes, e experiment, withheld []Place) {
	var gaps []match.Gap
	places := map[match.Item]Place{}
	for _, p := range withheld {
		in := j.inputsByPlace()[p]
		promise := promised
		if p.Topic != "" {
			promise = j.promiseOfInput(p.Topic, []Place{in.here})
		}
		switch promise {
		case excused:
		case undecided:
			j.suspect(audit.Lost, m.name, seen.String()+", and nothing shows whether the next start would add it")
		case promised:
			gaps = append(gaps, match.Gap{Item: in.item})
			places[in.item] = p
		}
	}
	lost := lists.Map(j.withoutDeadLetters(m, gaps), func(g match.Gap) Place { return places[g.Item] })
	if len(lost) == 0 {
		return
	}
	if witness := j.witnessOfWork(m, seen, e); witness != "" {
		j.doubtRows(m, seen, fmt.Sprintf("%v, as if input had been lost, but %s that it was handled", seen, witness))
		return
	}
	f, s := j.findingOfRows(m, audit.Lost, seen, lost, "was withheld")
	causes := j.causesOfLoss(s)
	if forgotten, _ := atLastRestart(j.moments()); slices.Equal(forgotten.Withheld, e.Change.Withheld) {
		causes = slices.DeleteFunc(causes, func(c Cause) bool { return c == Unknown })
		if len(lost) > 1 {
			causes = slices.Insert(causes, 0, StateInMemory)
		} else { // one record is lost in other ways more often
			causes = append(causes, StateInMemory)
		}
	}
	if v := m.table.Variation(j.Outputs[m.name].Records); len(v.Writers) > 0 && j.normal.inOtherPartitions(v.Writers) {
		causes = append(causes, Unordered)
	}
	j.add(explain(f, causes...))
}

// witnessOfWork names what has the results of input that a control run has withheld, or returns "". The rows may then
// only count what one process has done, as a metric does.
func (j *judge) witnessOfWork(m *model, seen rows.Changes, e experiment) string {
	for _, name := range j.normal.Compared(j.rules) {
		other := j.normal.models[name]
		if other != m && other.lacksWork(j.History, e.Outputs[name]) && !other.lacksWork(j.History, j.Outputs[name].Records) {
			return name + " shows"
		}
	}
	if seen.Covers(e.changes) || m.table.LacksOnlyIdleTotals(e.changes, seen) {
		return ""
	}
	forgotten, _ := atLastRestart(j.moments())
	if restart := j.experiment(m, forgotten); restart.Control != nil && restart.changes.Covers(seen) {
		return "other rows show"
	}
	return ""
}

// checkRepeated judges input with whose repeat a control run has the same rows. Further rows are repeated work, like
// further records in a topic. But a row that has changed is wrong, even after a kill.
func (j *judge) checkRepeated(m *model, seen rows.Changes, repeated []Place) {
	if len(repeated) == 0 {
		return
	}
	j.extra = true
	records := j.Outputs[m.name].Records
	// A repeat also shifts the serial ids of later rows. One at the very end cannot.
	renumbered := m.table.MayBeRenumbered(records) && !j.experiment(m, Change{Late: repeated}).changes.SharesColumn(seen)
	f, _ := j.findingOfRows(m, audit.Duplicated, seen, repeated, "came again")
	switch {
	case j.Accident.does(AbortsInput) && !j.redelivered():
		j.add(explain(f, ReadAborted))
	case seen.Altered() && !renumbered:
		j.add(explain(f, AppliedTwice))
	case m.name != Results || records.Len() <= m.Records.Len() || m.table.AddsOtherRow(seen):
		j.doubtRows(m, seen, seen.String()+", as it does if input comes twice")
	default:
		if kind, cause := j.kindOfRepeat(m.name); kind != "" {
			f.Kind = kind
			f.Row = fmt.Sprintf("has %d lines instead of %d, among them %s", records.Len(), m.Records.Len(), seen.FirstAdded())
			j.add(explain(f, cause))
		}
	}
}

// findingOfRows returns a finding about some inputs, with the story of the first. how says what the control run did with them.
func (j *judge) findingOfRows(m *model, kind audit.Kind, seen rows.Changes, places []Place, how string) (Finding, story) {
	first := j.inputsByPlace()[places[0]]
	s := story{work: m.Work.Name(first.item), output: m.name, followed: true}
	if first.Topic != "" {
		s.places = []Place{first.here}
	}
	j.follow(&s, m, first.item)
	if kind == audit.Lost {
		s = s.aroundPass()
	}
	f := Finding{Kind: kind, Topic: m.name, Count: int64(len(places)), Row: seen.String()}
	var names []string
	for _, p := range places[:min(len(places), valuesKept)] {
		in := j.inputsByPlace()[p]
		names = append(names, m.Work.Name(in.item))
		f.Values = append(f.Values, in.record.Value)
	}
	if more := len(places) - len(names); more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}
	f.Work = strings.Join(names, "\n")
	f.Story = append(s.lines(), "A control run had the same result. It had no fault, but this work "+how+".")
	return f, s
}

func (j *judge) doubtRows(m *model, seen rows.Changes, difference string) {
	j.addDoubt(Doubt{Output: m.name, Difference: m.name + " " + difference, State: true, Column: seen.Column(), NoControls: !j.normal.HasControls()})
}

func (n *Normal) inOtherPartitions(items []match.Item) bool {
	partitions := map[Place]bool{}
	for _, in := range n.inputs() {
		if slices.Contains(items, in.item) {
			partitions[Place{Topic: in.Topic, Partition: in.Partition}] = true
		}
	}
	return len(partitions) > 1
}

// JudgeVariation judges how further runs without faults differ from the first. It is a finding if the row that several
// input records write depends on which of them is handled last. notes name the other columns that differ.
func (n *Normal) JudgeVariation(rules Rules, runs ...History) (v Verdict, notes []string) {
	noted := map[string]string{}
	for _, name := range n.Compared(rules) {
		m := n.models[name]
		for _, h := range runs {
			if m.state != m || h.Outputs[name].Records == n.Outputs[name].Records {
				continue
			}
			found := m.table.Variation(h.Outputs[name].Records)
			if len(found.Writers) > 0 && rules.fails(audit.Lost) && !rules.Checked && !rules.Test {
				f := Finding{Kind: audit.Lost, Fails: true, Topic: name, Count: 1, Row: "has " + found.Rows + " in two runs with the same input"}
				f.Work = m.Work.Name(found.Writers[0]) + "\n" + m.Work.Name(found.Writers[1])
				return Verdict{Outcome: Outcome(audit.Lost), Findings: []Finding{n.advise(explain(f, Unordered))}}, nil
			}
			if found.Rows != "" {
				noted[name] = fmt.Sprintf("Not compared: %s of %s, which differs between runs without faults, as in %s.", found.Column, name, found.Rows)
			}
		}
	}
	return v, slices.Sorted(maps.Values(noted))
}
