package export

import (
	"cmp"
	"io"

	"github.com/minikafka/minikafka/internal/base/junit"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/report"
)

// JUnit writes a report as JUnit's XML, with a test case for each run. An exploration that could not tell is an error.
func JUnit(w io.Writer, r *report.Report) error {
	suite := junit.Suite{Name: "minikafka explore", Seconds: junit.Seconds(r.Took)}
	suite.Properties = []junit.Property{{Name: "summary", Value: r.String()}}
	for _, run := range r.Runs {
		c := junit.Case{Class: "minikafka.explore", Name: run.Name, Seconds: junit.Seconds(run.Took), Output: report.Printable(run.Output)}
		message := &junit.Message{Message: string(run.Outcome), Text: run.Verdict()}
		if run.Fails() {
			message.Type = "finding"
			c.Failure = message
		} else if !run.Happened() {
			c.Skipped = message
		}
		suite.Cases = append(suite.Cases, c)
	}
	if r.Undecided != "" || r.Interrupted {
		why := &junit.Message{Message: judge.ErrUndecided.Error(), Type: "undecided", Text: report.Printable(cmp.Or(r.Undecided, "interrupted"))}
		suite.Cases = append(suite.Cases, junit.Case{Class: "minikafka.explore", Name: "verdict", Seconds: junit.Seconds(0), Error: why})
	}
	return suite.Write(w)
}
