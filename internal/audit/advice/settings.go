// Package advice is the one table of what the audit, explore and the report card advise. A finding has a [Remedy], which can
// name a well-known [Setting], and a report ends with the complete [Config] of the producer's library. TestAdvice in
// integration/advice applies each config to real producers.
package advice

import (
	"fmt"
	"time"
)

// Setting is one thing that a client can do to be safe. Client libraries have their own names for most of them.
type Setting uint8

// The settings.
const (
	AcksAll Setting = iota + 1
	Idempotence
	OneInFlight
	Retries
	Flush
	Earliest
	ReadCommitted
	SlowPolls
)

// sentences ask for the settings in Kafka's words.
var sentences = map[Setting]string{
	AcksAll:       "Set acks=all.",
	Idempotence:   "Set enable.idempotence=true.",
	OneInFlight:   "Set max.in.flight.requests.per.connection=1.",
	Retries:       "If the client ran out of retries or time, allow " + TimeToOutlast(0) + ", and retry for longer than the fault lasts. " + ownWait,
	Flush:         "Flush the producer before you close it or exit.",
	Earliest:      "Set auto.offset.reset=earliest.",
	ReadCommitted: "Set isolation.level=read_committed.",
	SlowPolls:     "Lower max.poll.records, or raise max.poll.interval.ms.",
}

// inUnknownLibrary replaces the sentences for the settings that many libraries lack, or name differently.
var inUnknownLibrary = map[Setting]string{
	Idempotence: "If your client library has idempotence, turn it on (in Java, enable.idempotence=true).",
	OneInFlight: "Allow only one request in flight (in Java, max.in.flight.requests.per.connection=1).",
}

const ownWait = "Make your timeouts that long too, including your code's own wait for the result."

// TimeToOutlast returns a timeout that is enough for an outage, such as "30 s or more". The outage is 0 if it is not known.
// A client also has to find the next leader: on a busy Kafka, safe sends have taken 16 s after a crash.
func TimeToOutlast(outage time.Duration) string {
	const least, recovery = 30 * time.Second, 20 * time.Second
	return fmt.Sprintf("%.0f s or more", max(least, outage+recovery).Seconds())
}

// RetriesFor is the remedy of [Retries] for an outage whose length is known.
func RetriesFor(outage time.Duration) Remedy {
	return Retries.Worded("Retry for " + TimeToOutlast(outage) + ". " + ownWait)
}

// Remedy returns the remedy that asks for the setting.
func (s Setting) Remedy() Remedy { return s.Worded(sentences[s]) }

// Worded is like [Setting.Remedy], but with a more precise sentence.
func (s Setting) Worded(sentence string) Remedy { return Remedy{{sentence: sentence, setting: s}} }

// Because is like [Setting.Remedy], but the sentence ends with a reason, however a library spells the setting.
func (s Setting) Because(reason string) Remedy {
	return Remedy{{sentence: sentences[s], setting: s, reason: reason}}
}
