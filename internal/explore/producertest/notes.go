package producertest

import (
	"fmt"

	"github.com/minikafka/minikafka/internal/explore/judge"
)

// notes has a line for each thing that correct code may do, with the runs in which it has.
func (x *tester) notes() (lines []string) {
	noteOf := func(j *job) string {
		if j.ended == nil || j.ended.Fails() {
			return ""
		}
		return j.outcome.Note
	}
	for _, jobs := range groupBy(x.jobs, noteOf) {
		line := fmt.Sprintf("Note on the %s: %s", runsInWords(jobs), noteOf(jobs[0]))
		if err := jobs[0].outcome.NotedError; err != nil {
			line += fmt.Sprintf(" That is correct only if it is meant to fail with %.300q.", err)
		}
		lines = append(lines, line)
	}
	if !x.first.Trace.Connected && x.first.End == judge.Succeeded {
		lines = append(lines, x.neverConnected())
	}
	return lines
}
