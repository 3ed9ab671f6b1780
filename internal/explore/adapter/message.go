package adapter

import (
	"encoding/json"
	"io"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/explore/workload"
)

// assignmentEnv has the assignment of a [Child], as JSON.
const assignmentEnv = "MINIKAFKA_PRODUCER_RUN"

// assignment is what a [Child] knows from its start.
type assignment struct {
	Test, Topic string
	ClusterID   string
	Addrs       []string
}

// messagePrefix tells a message from a call, and from a line of the log.
const messagePrefix = "minikafka-message "

// verb says what a message is about.
type verb string

const (
	// The test has reached its call of TestProducer.
	verbArrived verb = "arrived"
	// The child cannot test the code, for the reason in Text.
	verbRefused verb = "refused"
	// The start of the code has returned.
	verbStarted verb = "started"
	// The code has reported on the record whose id is in Text, perhaps with an Error.
	verbResult verb = "result"
	// The child asks for the Certificate of the name in Text. The response may have an Error instead.
	verbCertificate verb = "certificate"
	// The child asks for a token with a Lifetime for the user in Text. The response has it in Text, or an Error.
	verbToken verb = "token"
	// The parent asks where the code is. The response has the Places.
	verbPlaces verb = "places"
	// The parent has no more calls.
	verbClose verb = "close"
	// The code has ended, perhaps with an Error or a Crash.
	verbEnded verb = "ended"
	// The run is over, and the test's cleanups follow.
	verbLeaving verb = "leaving"
	// The test has logged the Text, as with t.Log or t.Error.
	verbLogged verb = "logged"
	// The test has failed in the child.
	verbFailed verb = "failed"
)

// message is a line between a [TestProcess] and its [Child].
type message struct {
	Verb        verb
	Text, Error string          `json:",omitzero"`
	Lifetime    time.Duration   `json:",omitzero"`
	Certificate certificate     `json:",omitzero"`
	Crash       *workload.Crash `json:",omitzero"`
	Places      []string        `json:",omitzero"`
}

// writeTo begins a new line, because the code under test may have left one unfinished.
func (m message) writeTo(w io.Writer) {
	text, _ := json.Marshal(m)                                     // All its types can be encoded.
	_, _ = io.WriteString(w, "\n"+messagePrefix+string(text)+"\n") // It fails if the other process has ended.
}

func parseMessage(line string) (m message, is bool) {
	text, is := strings.CutPrefix(line, messagePrefix)
	if !is {
		return message{}, false
	}
	err := json.Unmarshal([]byte(text), &m)
	return m, err == nil
}
