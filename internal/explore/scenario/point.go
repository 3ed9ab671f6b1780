package scenario

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// Moment is a point in the life of a program. Only commands have them.
type Moment string

// The moments.
const (
	AtStart Moment = "start" // its first request has come, and has no response yet
	AtReady Moment = "ready" // it has its positions or has accepted its first call, and has no more work yet
	AtWork  Moment = "work"  // it has just got input
	AtBusy  Moment = "busy"  // it has just been started, and the accident waits for its work
	AtIdle  Moment = "idle"  // it has done all but the last of its work
	AtTimer Moment = "timer" // it commits by the clock, and has just got input
	// These are AtReady, and name the record that comes then.
	AtGarbage   Moment = "garbage"
	AtTombstone Moment = "tombstone"
)

var momentsInWords = map[Moment]string{
	AtStart:     "the program starts",
	AtReady:     "the program is ready for its work",
	AtWork:      "the program has just got its input",
	AtBusy:      "the program is busy",
	AtIdle:      "the program is idle",
	AtTimer:     "the program commits just after it has got its input",
	AtGarbage:   "a record of garbage",
	AtTombstone: "a record without a value",
}

// Point is the nth record of a partition or topic, the nth request of a kind, or a moment. It names no group or
// transactional id, as those may be random.
type Point struct {
	accident.Target
	Nth    int
	Moment Moment
}

func (p Point) String() string {
	switch {
	case p.Moment != "":
		return string(p.Moment)
	case p.Partition == accident.AnyPartition:
		return fmt.Sprintf("%s/any#%d", p.Topic, p.Nth)
	}
	return fmt.Sprintf("%s#%d", cmp.Or(p.Request, p.Target.String()), p.Nth)
}

// InWords names the point in a sentence.
func (p Point) InWords() string {
	switch {
	case p.Moment != "":
		return momentsInWords[p.Moment]
	case p.Request != "":
		return fmt.Sprintf("%s request %d", p.Request, p.Nth)
	}
	return fmt.Sprintf("record %d of %v", p.Nth, p.Target)
}

func (p Point) when() string {
	if p.Moment != "" {
		return "when " + p.InWords()
	}
	return "when " + p.InWords() + " arrives"
}

// Writes reports whether the point is a record or a commit.
func (p Point) Writes() bool { return p.Topic != "" || slices.Contains(watch.Commits, p.Request) }

// Compare orders points for a table: records, then requests, then moments.
func (p Point) Compare(other Point) int {
	return cmp.Or(cmp.Compare(p.Moment, other.Moment), cmp.Compare(p.Request, other.Request), cmp.Compare(p.Topic, other.Topic),
		cmp.Compare(p.Partition, other.Partition), p.Nth-other.Nth)
}
