package judge

import (
	"maps"
	"slices"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/internal/explore/rows"
	"github.com/minikafka/minikafka/server/audit"
)

// Normal is what a program does without faults.
type Normal struct {
	// History is the first run.
	History
	// Sorts has the sort of each output.
	Sorts map[string]Sort

	work   *match.Work
	models map[string]*model
}

// model is what is known about one output.
type model struct {
	*match.Pattern
	name string
	sort Sort
	// calls is the number of calls, and causes has those that may have caused each record.
	calls  int
	causes []callRange
	// table is nil if the rows of the output are not compared.
	table *rows.Table
	// state compares the output by its rows, or is nil. It is the model itself, unless that is of a log.
	state *model
	// results is the model of --results if each call writes both there and to this topic, or nil.
	results *model
}

// hasState reports whether the output may depend on work that its markers do not show, as a total or an update does.
func (m *model) hasState() bool {
	switch m.state {
	case nil:
		return false
	case m:
		return m.Unmarked > 0 || m.Untraced() > 0
	}
	_, repeats := m.Records.RepeatedKey()
	return m.Unmarked > 0 && repeats
}

// Learn finds out what runs without faults have in common. It needs one run at least.
func Learn(runs ...History) *Normal {
	n := &Normal{History: runs[0], Sorts: map[string]Sort{}, models: map[string]*model{}}
	n.work = match.NewWork(n.sources()...)
	for name := range n.Outputs {
		n.models[name] = n.learnOutput(name, runs)
	}
	for name, m := range n.models {
		m.sort = n.sortOfBookkeeping(m, runs)
		n.Sorts[name] = m.sort
		m.results = n.resultsBeside(m)
	}
	return n
}

// sources returns the calls and the input records.
func (n *Normal) sources() []match.Source {
	var calls match.Recorder
	for i, c := range n.Calls {
		calls.Add(match.Record{Value: c.Text, Offset: int64(i + 1)})
	}
	sources := []match.Source{{Records: calls.Records()}}
	for _, topic := range slices.Sorted(maps.Keys(n.Sources)) {
		s := n.Sources[topic]
		if s.Foreign && !n.isLookup(topic) {
			sources = append(sources, match.Source{Topic: topic, Records: s.Records})
		}
	}
	return sources
}

// isLookup reports whether a topic is a table that the work is joined with. It is never committed, while the work is.
func (n *Normal) isLookup(topic string) bool {
	s := n.Sources[topic]
	return s.Foreign && !s.isCommitted() && (n.Commits() || s.Lookup)
}

func (n *Normal) learnOutput(name string, runs []History) *model {
	logs := lists.Map(runs, func(h History) match.Records { return h.Outputs[name].Records })
	layout := match.Log
	if name == Results {
		layout = match.Lines
	}
	// What input or changing rows have caused may be totals, of which every word counts.
	ownMarkers := n.Work() == 0 || (n.Input.Foreign == 0 && n.callsCauseAll(name))
	m := &model{Pattern: match.Learn(n.work, logs, layout, ownMarkers), name: name, calls: len(n.Calls)}
	m.sort = n.sortOf(m, logs)
	if m.sort == Table {
		m.Pattern = match.Learn(n.work, logs, match.Table, false)
	}
	m.learnRows(logs)
	m.causes = attribute(name, m.Records, runs)
	if n.work.Len() > 0 {
		m.state = m.learnState(logs)
	}
	return m
}

func (m *model) learnRows(logs []match.Records) {
	m.table = rows.Learn(m.Pattern, logs)
	if m.table != nil && m.Layout != match.Log {
		m.UseRows(m.table.Text)
	}
}

// difference is how an output of a run differs from the normal one.
type difference struct {
	*match.Difference
	// changed are the rows that have their markers, but other contents.
	changed rows.Changes
}

func (m *model) compare(h *History, records match.Records) difference {
	d := difference{Difference: m.Compare(records, m.due(h))}
	if m.table != nil {
		d.changed = m.table.InMarkedRows(records, d.Missing)
	}
	return d
}

// lacksWork reports whether some records of the output are missing, or rows have not had their updates.
func (m *model) lacksWork(h *History, records match.Records) bool {
	d := m.compare(h, records)
	return len(d.Missing) > 0 || !d.changed.Empty() || (m.state == m && d.Unknown != "")
}

// learnState returns the model of the output's rows, or nil. A log has rows too, if its records may be results that add
// up or replace each other.
func (m *model) learnState(logs []match.Records) *model {
	s := m
	if m.Layout == match.Log {
		_, repeats := m.Records.RepeatedKey()
		if m.Varies || (m.Unmarked == 0 && !repeats) || m.Records.Len() > match.MostRows {
			return nil
		}
		layout := match.Lines
		if sameKeys(logs...) {
			layout = match.Table
		}
		s = &model{Pattern: match.Learn(m.Work, logs, layout, false), name: m.name, sort: Table, calls: m.calls}
		s.learnRows(logs)
	}
	if s.table == nil {
		return nil
	}
	return s
}

// HasRows reports whether the rows of some output are compared. One run does not show which of their times vary.
func (n *Normal) HasRows() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(n.models)), func(m *model) bool { return m.state != nil })
}

// modelOf returns the model of an output, which is empty if no run without faults has written there.
func (n *Normal) modelOf(name string) *model {
	if n.models[name] == nil {
		return n.learnOutput(name, []History{n.History})
	}
	return n.models[name]
}

// Varies reports whether the runs without faults differ in an output in a way that markers do not explain.
func (n *Normal) Varies(name string) bool { return n.Sorts[name] == Varying || n.models[name].Varies }

// commitsOneLess reports whether the program commits the offset of its last record in each partition, and not the next one.
func (n *Normal) commitsOneLess() bool {
	for _, s := range n.Sources {
		last := map[int32]int64{}
		for _, r := range s.Records.All() {
			last[r.Partition] = r.Offset
		}
		if s.isCommitted() && maps.Equal(last, s.Passed) {
			return true
		}
	}
	return false
}

func (n *Normal) readsSeveralPartitions() bool {
	partitions := 0
	for _, s := range n.Sources {
		partitions += len(s.Passed)
	}
	return partitions > 1
}

// passesWorkOn reports whether the program works in two steps, with a topic of its own between them, as Kafka Streams does
// when it repartitions.
func (n *Normal) passesWorkOn() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(n.Sources)), func(s Source) bool { return !s.Foreign && s.isCommitted() })
}

// LeavesInput reports whether a run has left input that the program would get at its next start.
func (n *Normal) LeavesInput(h *History) bool {
	left := h.Input.Uncommitted - n.Input.Uncommitted
	for name, s := range h.Sources {
		if n.RestoresFrom(name) {
			left -= s.unpassed() - n.Sources[name].unpassed()
		}
	}
	return n.Commits() && left > 0
}

// RestoresFrom reports whether the program reads a topic only to restore its state: it is its own output, and the program
// commits its offsets elsewhere, but never there.
func (n *Normal) RestoresFrom(topic string) bool {
	s := n.Sources[topic]
	return !s.Foreign && s.Records.Len() > 0 && !s.isCommitted() && n.Commits()
}

// Compared returns the outputs in which a run must equal the normal one. The audit compares what the user expects, so
// such a topic is compared only by the markers of calls and input.
func (n *Normal) Compared(rules Rules) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(n.Sorts)), func(name string) bool {
		onlyExpected := slices.Contains(rules.Expected, name) && n.models[name].Traced == 0
		return !n.Sorts[name].Compared() || onlyExpected || rules.Ignores(name)
	})
}

// Complete reports whether a run has all the output that it has promised so far, if it has passed all its input.
func (n *Normal) Complete(h *History, rules Rules) bool {
	if h.Audit.Count(audit.Missing) > 0 {
		return false
	}
	return !slices.ContainsFunc(n.Compared(rules), func(name string) bool {
		records := h.Outputs[name].Records
		return records != n.Outputs[name].Records && n.models[name].lacksWork(h, records)
	})
}

// CountMissing counts the records that a run lacks, whether or not it has promised them.
func (n *Normal) CountMissing(h *History, rules Rules) int64 {
	missing := h.Audit.Count(audit.Missing)
	for _, name := range n.Compared(rules) {
		for _, g := range n.models[name].compare(h, h.Outputs[name].Records).Missing {
			missing += int64(g.Records)
		}
	}
	return missing
}
