// Package advice is the one table of what the audit, explore and the report card advise. A finding names the [Setting] that
// explains it, and a report ends with the complete [Config] of the producer's library. TestAdvice in integration/reportcard
// applies each config to real producers.
package advice

import "strings"

// Setting is one thing that a client can do to be safe, or several that are combined with |.
type Setting uint8

// The settings.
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
	Retries:       "retries that outlast the fault",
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

// In fits advice to a library. text contains the String of each of the named settings. A library that is
// not in the table leaves it as it is.
func In(library, text string, named Setting) string {
	l := Libraries[library]
	for s := AcksAll; s != 0; s <<= 1 {
		switch {
		case named&s == 0:
		case !l.Has(s):
			text = strings.Replace(text, s.String(), l.instead[s], 1)
		case l.spellings[s] != "":
			text = strings.Replace(text, s.String(), s.String()+" (in "+library+": "+l.spellings[s]+")", 1)
		}
	}
	return text
}

// SafeConfigFor returns the library if its safe config has one of the named settings, and otherwise "".
func SafeConfigFor(library string, named Setting) string {
	l, known := Libraries[library]
	for _, s := range []Setting{AcksAll, Idempotence, Retries} {
		if known && named&s != 0 && l.Has(s) {
			return library
		}
	}
	return ""
}
