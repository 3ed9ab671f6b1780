package judge

import (
	"slices"

	"github.com/minikafka/minikafka/internal/explore/match"
)

// callRange has indexes of calls. to is excluded.
type callRange struct{ from, to int }

// attribute finds the calls behind each record of an output. If records lag behind their calls, any earlier call may be the cause.
func attribute(name string, records match.Records, runs []History) (causes []callRange) {
	calls := runs[0].Calls
	if len(calls) == 0 {
		return nil
	}
	lags := slices.ContainsFunc(runs, func(h History) bool { return !h.callsCauseAll(name) || h.Calls[0].Caused[name].Len() == 0 })
	caused := map[match.Record][]callRange{}
	from := 0
	for i, c := range calls {
		for _, r := range c.Caused[name].All() {
			caused[r] = append(caused[r], callRange{from, i + 1})
		}
		if !lags && c.Caused[name].Len() > 0 {
			from = i + 1
		}
	}
	for _, r := range records.All() {
		cause := callRange{0, len(calls)}
		if len(caused[r]) > 0 {
			cause = caused[r][0]
			caused[r] = caused[r][1:]
		}
		causes = append(causes, cause)
	}
	return causes
}

// callsCauseAll reports whether each record of an output has appeared right after a call.
func (h *History) callsCauseAll(name string) bool {
	caused := 0
	for _, c := range h.Calls {
		caused += c.Caused[name].Len()
	}
	return len(h.Calls) > 0 && caused == h.Outputs[name].Records.Len()
}

// callRange returns the calls of which one has caused an item. Calls are the first items.
func (m *model) callRange(it match.Item) callRange {
	record := int(it) - m.Work.Len()
	switch {
	case int(it) < m.calls:
		return callRange{int(it), int(it) + 1}
	case record < 0: // an input record
		return callRange{}
	case record < len(m.causes):
		return m.causes[record]
	}
	return callRange{0, m.calls}
}

// due returns how often a run must and may have done the work of each item. Each attempt at a call may have caused
// records. One that has failed promises none, unless it has left its rows.
func (m *model) due(h *History) match.Due {
	hasRows := m.hasRowsOfRefusedCalls(h)
	return func(it match.Item) (least, most int) {
		least, most = 1, 1
		r := m.callRange(it)
		for _, c := range h.Calls[min(r.from, len(h.Calls)):min(r.to, len(h.Calls))] {
			most = max(most, c.Attempts)
			if !c.Accepted && !hasRows {
				least = 0
			}
		}
		return least, most
	}
}

// AllAccepted reports whether each call was accepted.
func (h *History) AllAccepted() bool {
	return !slices.ContainsFunc(h.Calls, func(c Call) bool { return !c.Accepted })
}

// withoutEarlyAttempts lowers the number of attempts at the first call. Each attempt excuses one repeat, but those that
// have failed because the service was still starting had no effect. If the call was accepted before the accident, the
// records that a topic had stored by then limit how many attempts can have had one. A history with results stays as it
// is, because nothing shows when those were stored.
func (h *History) withoutEarlyAttempts() *History {
	i := slices.IndexFunc(h.Events, func(e Event) bool { return e.Kind == Noted || e.Kind == CallAccepted })
	if len(h.Calls) == 0 || i < 0 || h.Events[i].Call != 1 || h.Outputs[Results].Records.Len() > 0 {
		return h
	}
	stored := map[string]int{}
	most := 1
	for _, e := range h.Events[:i] {
		if e.Kind == Stored {
			stored[e.Topic] += e.Records.Len()
			most = max(most, stored[e.Topic])
		}
	}
	changed := *h
	changed.Calls = slices.Clone(h.Calls)
	changed.Calls[0].Attempts = min(h.Calls[0].Attempts, most)
	return &changed
}

// repeatsCalls reports whether a call was repeated after the service was ready, or may have been.
func (h *History) repeatsCalls() bool {
	calls := h.Calls
	if len(calls) > 0 && !h.Accident.AtStart {
		calls = calls[1:]
	}
	return slices.ContainsFunc(calls, func(c Call) bool { return c.Attempts > 1 })
}

// storedDuringEachCall reports whether a broker has stored the usual records of each call, but for their ids, during the
// attempt that was accepted, and the log has no others. So each call has its records, although no marker shows that.
func (j *judge) storedDuringEachCall(m *model) bool {
	records := j.Outputs[m.name].Records
	var ofAttempt, shown []string
	for _, e := range j.Events {
		switch {
		case e.Kind == Stored && e.Topic == m.name:
			ofAttempt = append(ofAttempt, withoutIDs(e.Records)...)
		case e.Kind == CallFailed:
			ofAttempt = nil
		case e.Kind == CallAccepted && 0 < e.Call && e.Call <= m.calls:
			if !sameTexts(ofAttempt, withoutIDs(j.normal.Calls[e.Call-1].Caused[m.name])) {
				return false
			}
			shown = append(shown, ofAttempt...)
			ofAttempt = nil
		}
	}
	return m.Layout == match.Log && len(shown) == m.Records.Len() && sameTexts(shown, withoutIDs(records)) && !hasRepeats(records)
}

func withoutIDs(records match.Records) (texts []string) {
	for _, r := range records.All() {
		texts = append(texts, r.WithoutIDs())
	}
	return texts
}

// sameTexts reports whether two lists differ at most in their order.
func sameTexts(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}
