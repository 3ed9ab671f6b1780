package reportcard

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/internal/base/junit"
)

// String returns the table, and what there is to say about each row.
func (c *Card) String() string {
	var out strings.Builder
	table := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "ROW\tRESULT\tPRODUCER RECOVERED IN\tCONSUMER RECOVERED IN") // A strings.Builder takes all.
	for _, r := range c.Rows {
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", r.Title, r.Verdict, r.RecoveryText(), r.ConsumerRecoveryText())
	}
	_ = table.Flush()
	for _, r := range c.Rows {
		if r.Cause != "" {
			fmt.Fprintf(&out, "\n%s: %s%s\n", r.Title, r.Verdict, indented(r.explanation()))
		}
	}
	return out.String() + "\n" + c.summary()
}

func (c *Card) summary() string {
	text := fmt.Sprintf("Kafka %s: %d ok, %d failed, %d not run.", c.KafkaVersion, c.Count(OK), c.Count(Failed), c.Count(Skipped)+c.Count(Undecided))
	if slices.Contains(c.Lacks, Consumer) {
		text += " Only the producer was graded, because the adapter has no consumer."
	}
	if len(c.Unsafe) > 0 {
		text += " The producer has unsafe settings: " + strings.Join(c.Unsafe, ", ") + "."
	}
	return text
}

// RecoveryText returns the time of the producer's recovery as a table shows it.
func (r Result) RecoveryText() string { return recoveryText(r.Produced, r.Recovery) }

// ConsumerRecoveryText returns the time of the consumer's recovery as a table shows it.
func (r Result) ConsumerRecoveryText() string {
	switch {
	case r.ConsumerStarved:
		return "unknown"
	case slices.Contains(r.Problems, SkippedRecords) && !slices.Contains(r.Problems, Unread):
		return "continued" // There is no time, because the skipped records were never read.
	}
	return recoveryText(r.Consumed, r.ConsumerRecovery)
}

func recoveryText(ran bool, recovery time.Duration) string {
	switch {
	case !ran:
		return "-"
	case recovery == 0:
		return "not recovered"
	default:
		return fmt.Sprintf("%.1f s", recovery.Seconds())
	}
}

func (r Result) explanation() string {
	if r.Replay == "" {
		return r.Cause
	}
	text := r.Description + "\nCause:" + indented(r.Cause)
	if r.mayStillWait {
		text += "\nThe client may still have been waiting. Shorten its own timeouts, or raise --timeout."
	}
	return text + listErrors(r.BrokerErrors) + lastOutput(r.Output) + "\nReplay: " + r.Replay
}

// lastOutput returns the output of an adapter as lines to put below another line.
func lastOutput(output string) string {
	if output == "" {
		return ""
	}
	return "\nThe last output:" + indented(output)
}

// listErrors returns [Result.BrokerErrors] as lines to put below another line.
func listErrors(brokerErrors []string) string {
	if len(brokerErrors) == 0 {
		return ""
	}
	return "\nThe last errors that brokers returned to this client:" + indented(strings.Join(brokerErrors, "\n"))
}

// indented returns text from an adapter as lines to put below another line.
func indented(text string) string {
	if text == "" {
		return ""
	}
	text = strings.NewReplacer("\t", "    ", "\r\n", "\n").Replace(text)
	return strings.ReplaceAll("\n"+escape.Lines(text), "\n", "\n    ")
}

// JUnit writes the card as JUnit's XML, with a test case for each row. Each text passes through redact.
func (c *Card) JUnit(w io.Writer, redact func(string) string) error {
	suite := junit.Suite{Name: "minikafka report-card", Seconds: junit.Seconds(c.Took)}
	suite.Properties = []junit.Property{{Name: "summary", Value: c.summary()}}
	results := slices.Clone(c.Rows)
	if c.Undecided != "" {
		results = append(results, Result{Title: "verdict", Outcome: Undecided, Verdict: "could not tell", Cause: c.Undecided})
	}
	for _, r := range results {
		test := junit.Case{Class: "minikafka.report-card", Name: r.Title, Seconds: junit.Seconds(r.Took)}
		message := &junit.Message{Message: r.Verdict, Text: r.explanation()}
		switch r.Outcome {
		case OK:
			test.Output = "Recovery of the producer: " + r.RecoveryText() + "\nRecovery of the consumer: " + r.ConsumerRecoveryText() + indented(r.Cause)
		case Failed:
			message.Type = "finding"
			test.Failure = message
		case Undecided:
			message.Type = "undecided"
			test.Error = message
		case Skipped:
			test.Skipped = message
		}
		suite.Cases = append(suite.Cases, test)
	}
	return suite.Write(w, redact)
}
