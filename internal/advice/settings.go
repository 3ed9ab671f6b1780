// Package advice is the one table of what the audit, explore and the report card advise: the settings of clients, and how
// each library spells them. TestAdvice in integration/reportcard applies the producers' settings as they are printed.
package advice

import (
	"slices"
	"strings"
)

// Setting is one thing that a client can do to be safe, or several that are combined with |.
type Setting uint8

// The settings, in the order in which advice lists them.
const (
	AcksAll Setting = 1 << iota
	Idempotence
	OneInFlight
	Retries
	Flush
	Earliest
	ReadCommitted
	SlowPolls
)

var texts = map[Setting]string{
	AcksAll:       "acks=all",
	Idempotence:   "enable.idempotence=true",
	OneInFlight:   "max.in.flight.requests.per.connection=1",
	Retries:       "retries, with a delivery.timeout.ms that outlasts the fault",
	Flush:         "a flush before the producer ends",
	Earliest:      "auto.offset.reset=earliest",
	ReadCommitted: "isolation.level=read_committed",
	SlowPolls:     "a lower max.poll.records, or a higher max.poll.interval.ms",
}

// String returns a single setting in Kafka's words.
func (s Setting) String() string { return texts[s] }

// IgnoresAborted is the advice for a consumer that gets aborted records although it has [ReadCommitted].
const IgnoresAborted = "the consumer already fetches with read_committed, but its library ignores the list of aborted transactions, " +
	"as kafka-go does: read this topic with another library"

// In completes advice for a library. text contains the String of each of the named settings. A library that is
// not in the table leaves it as it is.
func In(library, text string, named Setting) string {
	l := Libraries[library]
	var own, limits []string
	for s := AcksAll; s != 0; s <<= 1 {
		if named&s == 0 {
			continue
		}
		if instead := l.instead[s]; instead != "" {
			text = strings.Replace(text, s.String(), instead, 1)
		}
		for _, line := range l.Lines[s] {
			if !slices.Contains(own, line) {
				own = append(own, line)
			}
		}
		if limit := l.limits[s]; limit != "" {
			limits = append(limits, limit)
		}
	}
	if len(own) > 0 {
		text += " (in " + library + ": " + strings.Join(own, "; ") + ")"
	}
	return strings.Join(append([]string{text}, limits...), "; ")
}
