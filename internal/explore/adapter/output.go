// Package adapter speaks with adapters: the small programs around a user's client that report-card and test-producer run.
//
// Both kinds of adapters report their results in the same way (output.go). [Producer] is that of test-producer.
package adapter

import (
	"bytes"
	"strings"
)

// MaxLineBytes is how much is kept of each line that an adapter prints.
const MaxLineBytes = 1000

// Lines splits an adapter's output into lines.
type Lines struct {
	// Take gets each line, without the space around it.
	Take    func(line string)
	partial []byte
}

func (l *Lines) Write(output []byte) (int, error) {
	for part := range bytes.Lines(output) {
		l.partial = append(l.partial, part[:min(len(part), MaxLineBytes-len(l.partial))]...)
		if bytes.HasSuffix(part, []byte("\n")) {
			l.Take(strings.TrimSpace(string(l.partial)))
			l.partial = l.partial[:0]
		}
	}
	return len(output), nil
}

// Outcome is what follows the name of a record in a line. A result is "delivered" or "failed: REASON".
type Outcome string

// Parse splits a line into the name of a record and its outcome.
func Parse(line string) (record string, o Outcome) {
	record, outcome, _ := strings.Cut(line, " ")
	return record, Outcome(outcome)
}

// Delivered reports whether the send has succeeded.
func (o Outcome) Delivered() bool { return o == "delivered" }

// Failed reports whether the send has failed.
func (o Outcome) Failed() bool { return strings.HasPrefix(string(o), "failed") }

// Reason returns why the send has failed, or "".
func (o Outcome) Reason() string {
	return strings.TrimLeft(strings.TrimPrefix(string(o), "failed"), ": ")
}
