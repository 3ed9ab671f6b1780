package judge

import (
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/server/audit"
)

// checkMissing judges the items that have too few records. They are lost if they were promised, and are no dead letters.
func (j *judge) checkMissing(m *model, d difference) {
	gaps := d.Missing
	if len(gaps) == 0 {
		return
	}
	j.missing = true
	if j.lossExplained() {
		return
	}
	d.Confirm(gaps, j.abandoned(m.name))
	places := j.locate(m, gaps)
	byPromise := map[promise][]match.Gap{}
	for _, g := range gaps {
		p := j.promiseOfRun()
		if topic := m.Work.Topic(g.Item); topic != "" {
			p = j.promiseOfInput(topic, places[g.Item])
		}
		byPromise[p] = append(byPromise[p], g)
	}
	owed := j.withoutDeadLetters(m, byPromise[promised])
	lost := certain(owed)
	if j.normal.Audit.Count(audit.Redelivered) > 0 { // An item may lack only a repeat that the runs without faults had.
		present := m.mentioned(m.name, j.Outputs[m.name].Records)
		lost = slices.DeleteFunc(lost, func(g match.Gap) bool { return present[g.Item] })
	}
	switch {
	case len(lost) > 0 && !j.namesOtherItems(m):
		j.addLoss(m, d, lost)
	case len(owed) > 0 && (j.rules.fails(audit.Lost) || m.hasState()):
		j.doubtOutput(m, d.Lack(owed[0]))
	case len(byPromise[undecided]) > 0:
		j.suspect(audit.Lost, m.name, d.Lack(byPromise[undecided][0])+", and nothing shows whether the next start would add it")
	}
}

func (j *judge) addLoss(m *model, d difference, lost []match.Gap) {
	s := j.storyOf(m, lost[0]).aroundPass()
	f := m.finding(audit.Missing, lost, s)
	f.PromisedByRow = m.hasRowsOfRefusedCalls(j.History)
	mayBeUnordered := s.overwritten && j.normal.readsSeveralPartitions()
	mayBeCancelled := f.PromisedByRow && j.surplus(Results) > 0 // by a further row
	if mayBeUnordered || mayBeCancelled {
		j.suspect(audit.Lost, m.name, d.Lack(lost[0]))
		return
	}
	if m.name == Results && j.hasStoredOwnInput() {
		j.addCompared(explain(f, j.causesInGroup(s)...))
		return
	}
	j.addCompared(explain(f, j.causesOfLoss(s)...))
}

// hasStoredOwnInput reports whether the program consumes only its own records in a group, and all of them are in Kafka.
// Then its producer cannot be the cause of a missing result.
func (j *judge) hasStoredOwnInput() bool {
	for topic := range j.normal.Sources {
		m := j.normal.models[topic]
		if m == nil || len(m.compare(j.History, j.Outputs[topic].Records).Missing) > 0 {
			return false
		}
	}
	return j.Input.Foreign == 0 && j.normal.Commits()
}

// namesOtherItems reports whether a log that names only some items names others than without faults, as a summary
// with the first and last id of each batch does.
func (j *judge) namesOtherItems(m *model) bool {
	namesSome := m.state != m && m.Traced > 0 && m.Untraced() > 0
	return namesSome && !j.Accident.does(AddsBadInput) && len(j.newlyMentioned(m, m.name)) > 0
}

// mentioned returns the items that some records of a topic name.
func (m *model) mentioned(topic string, records match.Records) map[match.Item]bool {
	items := map[match.Item]bool{}
	for _, r := range records.All() {
		for _, it := range m.Mentions(topic, r) {
			items[it] = true
		}
	}
	return items
}

// newlyMentioned returns the items that an output names in this run, but not without faults.
func (j *judge) newlyMentioned(m *model, output string) map[match.Item]bool {
	items := m.mentioned(output, j.Outputs[output].Records)
	for it := range m.mentioned(output, j.normal.Outputs[output].Records) {
		delete(items, it)
	}
	return items
}

// deadLetterTopic matches the usual names. Frameworks such as Spring read that topic only to log its records.
var deadLetterTopic = regexp.MustCompile(`(?i)(^|[-_.])(dlt|dlq|dead[-_.]?letters?)($|[-_.])`)

// mayHaveLetters reports whether a topic may hold dead letters, and not work to retry or the program's state.
func (j *judge) mayHaveLetters(topic string) bool {
	isRetryTopic := j.Outputs[topic].Read && !deadLetterTopic.MatchString(topic)
	isState := hasFrameworkName(topic) || j.normal.Outputs[topic].Compacted
	return topic != Results && !isRetryTopic && !isState && j.sort(topic) != Noise
}

// withoutDeadLetters returns the gaps of an output whose items have not gone to another topic instead. Other new records
// there may be dead letters in another format, or those of input that has no markers. If there are enough of them, the
// verdict is in doubt.
func (j *judge) withoutDeadLetters(m *model, gaps []match.Gap) []match.Gap {
	var others []match.Record
	var topicOfOthers string
	for _, topic := range slices.Sorted(maps.Keys(j.Outputs)) {
		if len(gaps) == 0 || topic == m.name || !j.mayHaveLetters(topic) {
			continue
		}
		named := j.newlyMentioned(m, topic)
		for _, r := range j.otherLetters(m, topic, named, gaps) {
			others = append(others, r)
			topicOfOthers = topic
		}
		before := len(gaps)
		gaps = slices.DeleteFunc(gaps, func(g match.Gap) bool { return named[g.Item] })
		if len(gaps) < before {
			j.deadLetters = true
			j.omit("records that seem to be dead letters in " + topic)
		}
	}
	needed := min(1, len(gaps)) // One input record may have caused all the records that cannot be traced.
	needed = max(needed, len(slices.DeleteFunc(slices.Clone(gaps), func(g match.Gap) bool { return !m.Work.Has(g.Item) })))
	if j.Accident.does(AddsBadInput) {
		needed++ // for the bad record's own
	}
	if len(gaps) == 0 || len(others) < needed {
		return gaps
	}
	j.deadLetters = true
	if j.rules.Test {
		j.omit("the contents of the dead letters in " + topicOfOthers)
	} else {
		j.suspect(audit.Lost, topicOfOthers, fmt.Sprintf("has records that may or may not be the dead letters of those that %s lacks, such as %s",
			m.name, others[len(others)-1].Quote()))
	}
	return nil
}

// otherLetters returns the new records of a topic that name none of the items of some gaps.
func (j *judge) otherLetters(m *model, topic string, named map[match.Item]bool, gaps []match.Gap) (others []match.Record) {
	missing := map[match.Item]bool{}
	for _, g := range gaps {
		missing[g.Item] = true
	}
	for _, r := range j.Outputs[topic].Records.All() {
		items := m.Mentions(topic, r)
		isNew := j.normal.Outputs[topic].Records.Len() == 0 || slices.ContainsFunc(items, func(it match.Item) bool { return named[it] })
		if isNew && !slices.ContainsFunc(items, func(it match.Item) bool { return missing[it] }) {
			others = append(others, r)
		}
	}
	return others
}
