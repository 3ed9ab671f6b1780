package explore

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/minikafka/minikafka/internal/control/accident"
)

// The requests to coordinators that are points. The number of heartbeats depends on the clock, so only those count
// with which a member joins.
var (
	commits  = []string{"EndTxn", "OffsetCommit", "TxnOffsetCommit"}
	joins    = []string{"JoinGroup", "ConsumerGroupHeartbeat", "StreamsGroupHeartbeat", "ShareGroupHeartbeat"}
	requests = slices.Concat(commits, joins, []string{"SyncGroup", "OffsetFetch", "InitProducerID", "AddPartitionsToTxn", "AddOffsetsToTxn"})
)

// point is the nth record of a partition or topic, or the nth request of a kind. It names no group or
// transactional id, as those may be random.
type point struct {
	accident.Target
	nth int
}

func (p point) String() string {
	if p.Partition == accident.AnyPartition {
		return fmt.Sprintf("%s/any#%d", p.Topic, p.nth)
	}
	return fmt.Sprintf("%s#%d", cmp.Or(p.Request, p.Target.String()), p.nth)
}

func (p point) inWords() string {
	if p.Request != "" {
		return fmt.Sprintf("%s request %d", p.Request, p.nth)
	}
	return fmt.Sprintf("record %d of %v", p.nth, p.Target)
}

// writes reports whether the point is a record or a commit.
func (p point) writes() bool { return p.Topic != "" || slices.Contains(commits, p.Request) }

func wholeTopic(name string) accident.Target {
	return accident.Target{Topic: name, Partition: accident.AnyPartition}
}

// step is an accident at a point. The zero value is a run without faults.
type step struct {
	kind *kind
	point
}

const withoutFaults = "without-faults"

func (s step) String() string {
	if s.kind == nil {
		return withoutFaults
	}
	return fmt.Sprintf("%v@%v", s.kind, s.point)
}

var stepSyntax = regexp.MustCompile(`^([a-z-]+)@([\w.-]+)(?:/(any|\d{1,9}))?#([1-9]\d{0,8})$`)

func parseStep(name string) (s step, err error) {
	m := stepSyntax.FindStringSubmatch(name)
	if m == nil {
		return s, fmt.Errorf("%q names no run: write ACCIDENT@POINT, such as pause@orders/0#3 or no-leader@OffsetCommit#1", name)
	}
	s.kind = kindNamed(accident.Kind(m[1]))
	if s.kind == nil {
		return s, fmt.Errorf("unknown accident %q: choose one of %v", m[1], kinds)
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
