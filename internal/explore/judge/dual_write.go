package judge

import (
	"fmt"
	"slices"

	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/server/audit"
)

// A service that adds a row and sends an event for each call must do both or neither. So a row promises its event,
// even if the caller has got an error.

// resultsBeside returns the model of --results if each call adds rows there, and a topic has as many events. Otherwise it
// returns nil. The rows of a consumer do not count, because it may write one again.
func (n *Normal) resultsBeside(m *model) *model {
	addsNoRow := func(c Call) bool { return c.Caused[Results].Len() == 0 }
	eachAddsRows := n.callsCauseAll(Results) && !slices.ContainsFunc(n.Calls, addsNoRow)
	if !eachAddsRows || m.name == Results || m.Records.Len() < m.calls || n.Input.Records > 0 || n.models[Results].table == nil {
		return nil
	}
	return n.models[Results]
}

// hasRowsOfRefusedCalls reports whether --results has all its usual rows, although some call was never accepted.
func (m *model) hasRowsOfRefusedCalls(h *History) bool {
	if m.results == nil || h.AllAccepted() {
		return false
	}
	return !m.results.table.Changes(h.Outputs[Results].Records).Altered()
}

// checkFurtherRows doubts a run in which a repeated call has added rows, but no events. That is no certain loss, because
// --results may be a log of the attempts.
func (j *judge) checkFurtherRows(m *model) {
	if m.results == nil || !j.sinceAccident(CallFailed) || !j.rules.fails(audit.Lost) {
		return
	}
	formOfRow := func(r match.Record) string { return match.Record{Value: m.results.table.Text(r)}.WithoutIDs() }
	if j.hasMoreLikeLastCall(Results, formOfRow) && !j.hasFurtherEvent(m.name) {
		difference := fmt.Sprintf("%s has %d lines instead of %d, but %s has no further event, as if a failed call had left a row without one",
			Results, j.Outputs[Results].Records.Len(), m.results.Records.Len(), m.name)
		j.addDoubt(Doubt{Output: Results, State: true, Difference: difference})
	}
}

// hasFurtherEvent reports whether a further row may have its event. A repeat need not write to each topic, and events may
// have merged into batches. But if the program has abandoned a record, only a similar one replaces it.
func (j *judge) hasFurtherEvent(topic string) bool {
	if len(j.abandoned(topic)) > 0 {
		return j.hasMoreLikeLastCall(topic, match.Record.WithoutIDs)
	}
	return slices.ContainsFunc(j.normal.Compared(j.rules), func(name string) bool {
		return j.normal.models[name].results != nil && j.surplus(name) != 0
	})
}

// hasMoreLikeLastCall reports whether an output has more records than usual in the forms that the last call causes. So
// neither a warning counts, nor a line that the program writes at each start.
func (j *judge) hasMoreLikeLastCall(output string, form func(match.Record) string) bool {
	forms := map[string]bool{}
	for _, r := range j.normal.Calls[len(j.normal.Calls)-1].Caused[output].All() {
		forms[form(r)] = true
	}
	isAlike := func(_ int, r match.Record) bool { return forms[form(r)] }
	return j.Outputs[output].Records.Filter(isAlike).Len() > j.normal.Outputs[output].Records.Filter(isAlike).Len()
}
