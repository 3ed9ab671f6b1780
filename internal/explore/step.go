package explore

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/minikafka/minikafka/internal/control/accident"
)

// The accidents that happen to the program.
const (
	killBeforeWrite  accident.Kind = "kill-before-write"
	killBeforeAnswer accident.Kind = "kill-before-answer"
)

// kinds are all accidents, with those first that find most.
var kinds = []accident.Kind{
	accident.CrashBeforeReplication, accident.CrashBeforeAnswer, accident.NoLeader, killBeforeAnswer,
	killBeforeWrite, accident.LeaderMoves, accident.CrashBeforeWrite, accident.TooFewReplicas, accident.Pause, accident.UncleanElection,
}

// The requests to coordinators that are points. The number of heartbeats depends on the clock, so only those count with which a member joins.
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

// step is an accident at a point. The zero value is a run without faults.
type step struct {
	kind accident.Kind
	point
}

const withoutFaults = "without-faults"

func (s step) String() string {
	if s.kind == "" {
		return withoutFaults
	}
	return fmt.Sprintf("%s@%v", s.kind, s.point)
}

var stepSyntax = regexp.MustCompile(`^([a-z-]+)@([\w.-]+)(?:/(any|\d{1,9}))?#([1-9]\d{0,8})$`)

func parseStep(name string) (s step, err error) {
	m := stepSyntax.FindStringSubmatch(name)
	if m == nil {
		return s, fmt.Errorf("%q names no run: write ACCIDENT@POINT, such as pause@orders/0#3 or no-leader@OffsetCommit#1", name)
	}
	if s.kind = accident.Kind(m[1]); !slices.Contains(kinds, s.kind) {
		return s, fmt.Errorf("unknown accident %q: choose one of %v", s.kind, kinds)
	}
	s.nth, _ = strconv.Atoi(m[4]) // the syntax has checked it
	switch partition, err := strconv.Atoi(m[3]); {
	case m[3] == "" && slices.Contains(requests, m[2]):
		s.Request = m[2]
	case err == nil:
		s.Topic, s.Partition = m[2], int32(partition)
	default:
		s.Target = wholeTopic(m[2])
	}
	return s, nil
}

func wholeTopic(name string) accident.Target {
	return accident.Target{Topic: name, Partition: accident.AnyPartition}
}

func (s step) kills() bool { return s.kind == killBeforeWrite || s.kind == killBeforeAnswer }

func (s step) accident(outage time.Duration) accident.Accident {
	return accident.Accident{Kind: s.kind, Target: s.Target, Nth: s.nth, Outage: outage, Early: true}
}

// tell says in a sentence what happens.
func (s step) tell(outage time.Duration) string {
	what := fmt.Sprintf("record %d of %v", s.nth, s.Target)
	if s.Request != "" {
		what = fmt.Sprintf("%s request %d", s.Request, s.nth)
	}
	switch {
	case s.kind == "":
		return "there is no fault"
	case s.kind == killBeforeWrite:
		return "the program is killed before " + what + " is stored, and starts again"
	case s.kind == killBeforeAnswer:
		return "the program is killed as soon as " + what + " is stored, and starts again"
	case s.Request != "":
		return accident.StoryOf(s.kind).Tell("the coordinator", what, outage.String())
	}
	return s.accident(outage).String()
}
