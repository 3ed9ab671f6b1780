package explore

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/minikafka/minikafka/internal/accident"
)

// The requests to coordinators that are points. The number of heartbeats depends on the clock, so only those count
// with which a member joins.
var (
	commits  = []string{"EndTxn", "OffsetCommit", "TxnOffsetCommit"}
	joins    = []string{"JoinGroup", "ConsumerGroupHeartbeat", "StreamsGroupHeartbeat", "ShareGroupHeartbeat"}
	requests = slices.Concat(commits, joins, []string{"SyncGroup", "OffsetFetch", "InitProducerID", "AddPartitionsToTxn", "AddOffsetsToTxn"})
)

// moment is a point in the life of a program. Only commands have them.
type moment string

const (
	atStart moment = "start" // its first request has come, and has no response yet
	atReady moment = "ready" // it has its positions or has accepted its first call, and has no more work yet
	atWork  moment = "work"  // it has just got input
	atIdle  moment = "idle"  // it has done all but the last of its work
	atTimer moment = "timer" // it commits by the clock, and has just got input
	// These are atReady, and name the record that comes then.
	atGarbage   moment = "garbage"
	atTombstone moment = "tombstone"
)

var momentsInWords = map[moment]string{
	atStart:     "the program starts",
	atReady:     "the program is ready for its work",
	atWork:      "the program has just got its input",
	atIdle:      "the program is idle",
	atTimer:     "the program commits just after it has got its input",
	atGarbage:   "a record of garbage",
	atTombstone: "a record without a value",
}

// point is the nth record of a partition or topic, the nth request of a kind, or a moment. It names no group or
// transactional id, as those may be random.
type point struct {
	accident.Target
	nth    int
	moment moment
}

func (p point) String() string {
	switch {
	case p.moment != "":
		return string(p.moment)
	case p.Partition == accident.AnyPartition:
		return fmt.Sprintf("%s/any#%d", p.Topic, p.nth)
	}
	return fmt.Sprintf("%s#%d", cmp.Or(p.Request, p.Target.String()), p.nth)
}

func (p point) inWords() string {
	switch {
	case p.moment != "":
		return momentsInWords[p.moment]
	case p.Request != "":
		return fmt.Sprintf("%s request %d", p.Request, p.nth)
	}
	return fmt.Sprintf("record %d of %v", p.nth, p.Target)
}

func (p point) when() string {
	if p.moment != "" {
		return "when " + p.inWords()
	}
	return "when " + p.inWords() + " arrives"
}

// writes reports whether the point is a record or a commit.
func (p point) writes() bool { return p.Topic != "" || slices.Contains(commits, p.Request) }

func wholeTopic(name string) accident.Target {
	return accident.Target{Topic: name, Partition: accident.AnyPartition}
}

// scenario is an accident at a point. The zero value is a run without faults.
type scenario struct {
	kind *kind
	point
}

const withoutFaults = "without-faults"

func (s scenario) String() string {
	if s.kind == nil {
		return withoutFaults
	}
	return fmt.Sprintf("%v@%v", s.kind, s.point)
}

// timesInput reports whether the accident begins when the program is ready, and then chooses the time of the input.
func (s scenario) timesInput() bool {
	return s.moment == atTimer || (s.moment == atWork && s.kind.name == rebalance)
}

// precedesInput reports whether the input waits for the accident.
func (s scenario) precedesInput() bool {
	return s.timesInput() || s.moment == atReady || s.moment == atGarbage || s.moment == atTombstone
}

var scenarioSyntax = regexp.MustCompile(`^([a-z-]+)@([\w.-]+)(?:(?:/(any|\d{1,9}))?#([1-9]\d{0,8}))?$`)

func parseScenario(name string) (s scenario, err error) {
	m := scenarioSyntax.FindStringSubmatch(name)
	if m == nil || (m[4] == "" && momentsInWords[moment(m[2])] == "") {
		return s, fmt.Errorf("%q names no run: write ACCIDENT@POINT, such as pause@orders/0#3 or no-leader@OffsetCommit#1", name)
	}
	s.kind, err = kindNamed(m[1])
	if err != nil {
		return s, err
	}
	if m[4] == "" || s.kind.onlyAtMoments {
		s.moment = moment(m[2])
		if m[4] != "" || !slices.Contains(s.kind.moments, s.moment) {
			return s, fmt.Errorf("%q names no run: the moments of %v are %v", name, s.kind, s.kind.moments)
		}
		return s, nil
	}
	s.nth, _ = strconv.Atoi(m[4]) // the syntax has checked it
	switch partition, err := strconv.Atoi(m[3]); {
	case m[3] == "" && slices.Contains(requests, m[2]):
		s.Request = m[2]
	case err == nil:
		s.Target = accident.Target{Topic: m[2], Partition: int32(partition)}
	default:
		s.Target = wholeTopic(m[2])
	}
	return s, nil
}
