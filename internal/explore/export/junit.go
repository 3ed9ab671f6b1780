package export

import (
	"cmp"
	"io"

	"github.com/minikafka/minikafka/internal/base/junit"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/internal/explore/report"
)

// JUnit writes a report as JUnit's XML, with a test case for each run. An exploration that could not tell is an error.
// Each text passes through redact.
func JUnit(w io.Writer, r *report.Report, redact func(string) string) error {
	return writeJUnit(w, "explore", r.String(), r, redact)
}

// ProducerJUnit is like [JUnit], for a producer test.
func ProducerJUnit(w io.Writer, r *producertest.Report, redact func(string) string) error {
	return writeJUnit(w, "test-producer", r.Verbose(), &report.Report{
		Runs: r.Runs, Findings: r.Findings, Undecided: r.Undecided, Interrupted: r.Interrupted, Took: r.Took,
	}, redact)
}

func writeJUnit(w io.Writer, command, summary string, r *report.Report, redact func(string) string) error {
	class := "minikafka." + command
	suite := junit.Suite{Name: "minikafka " + command, Seconds: junit.Seconds(r.Took)}
	suite.Properties = []junit.Property{{Name: "summary", Value: summary}}
	for _, run := range r.Runs {
		c := junit.Case{Class: class, Name: run.Name, Seconds: junit.Seconds(run.Took), Output: report.Printable(run.Output)}
		message := &junit.Message{Message: string(run.Outcome), Text: run.Verdict()}
		if run.Fails() {
			message.Type = "finding"
			c.Failure = message
		} else if !run.Happened() {
			c.Skipped = message
		}
		suite.Cases = append(suite.Cases, c)
	}
	for _, f := range r.Findings {
		if f.Fails && len(f.Runs) == 0 { // An unsafe topic or a gap fails no run.
			failure := &junit.Message{Message: string(f.Kind), Type: "finding", Text: f.String()}
			suite.Cases = append(suite.Cases, junit.Case{Class: class, Name: string(f.Kind), Seconds: junit.Seconds(0), Failure: failure})
		}
	}
	if r.Undecided != "" || r.Interrupted {
		why := &junit.Message{Message: judge.ErrUndecided.Error(), Type: "undecided", Text: report.Printable(cmp.Or(r.Undecided, "interrupted"))}
		suite.Cases = append(suite.Cases, junit.Case{Class: class, Name: "verdict", Seconds: junit.Seconds(0), Error: why})
	}
	return suite.Write(w, redact)
}
