package lag

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/reads"
)

func TestPartitions(t *testing.T) {
	t.Parallel()
	five := &Log{LastStable: 5, HighWatermark: 5, End: 5}
	for want, p := range map[string]Partition{
		"committed 4, fetched up to 5, high watermark 5, lag 1":                          {Log: five, Committed: 4, Position: reads.Position{Fetched: 5}},
		"nothing committed, nothing fetched, high watermark 5":                           {Log: five, isWatched: true, Committed: -1},
		"committed offset unknown, high watermark 5":                                     {Log: five, Committed: unknownOffset},
		"committed 5; no leader responds":                                                {Committed: 5},
		"beyond the log's end":                                                           {Log: five, Committed: 6},
		"began at 5, as with auto.offset.reset=latest":                                   {Log: five, Committed: 5, Position: reads.Position{BeganAt: 5}},
		"the records before offset 3 are deleted":                                        {Log: &Log{3, 5, 5, 5}, Committed: 2},
		"transaction stops read_committed consumers at offset 2":                         {Log: &Log{0, 2, 5, 5}, Committed: 2},
		"lag 0; the log ends at 5, but consumers can only read up to the high watermark": {Log: &Log{0, 4, 4, 5}, Committed: 4},
	} {
		if p.isDone() || !strings.HasSuffix(p.String(), want) {
			t.Errorf("got %q (done: %v), want a lag with %q", p, p.isDone(), want)
		}
	}
	for _, p := range []Partition{{Log: five, Committed: 5}, {Log: &Log{5, 5, 5, 5}, Committed: -1}} {
		if !p.isDone() {
			t.Errorf("%q counts as a lag", p)
		}
	}
}

func TestOnlyErrorsThatMatterAreShown(t *testing.T) {
	t.Parallel()
	for err, isShown := range map[*kerr.Error]bool{kerr.UnknownMemberID: true, kerr.MemberIDRequired: false, kerr.NotCoordinator: false} {
		var all Requests
		now := time.Now()
		all.See(0, "shop", &kmsg.JoinGroupRequest{}, &kmsg.JoinGroupResponse{ErrorCode: err.Code}, now)
		all.See(0, "shop", &kmsg.JoinGroupRequest{}, &kmsg.JoinGroupResponse{}, now)
		if text := Describe(all.Groups(), now); strings.Contains(text, err.Message) != isShown {
			t.Errorf("after %s and a successful retry, the text is:\n%s", err.Message, text)
		}
	}
}

func TestManyGroupsStayShort(t *testing.T) {
	t.Parallel()
	var all Requests
	now := time.Now()
	for i := range groupsKept + 1 {
		now = now.Add(time.Second)
		all.See(0, "shop\x1b", &kmsg.HeartbeatRequest{Group: strconv.Itoa(i)}, &kmsg.HeartbeatResponse{}, now)
	}
	groups := all.Groups()
	if len(groups) != groupsKept || groups[groupsKept-1].ID != "1" {
		t.Fatalf("%d groups are kept, want all but the first", len(groups))
	}
	for _, g := range groups {
		g.Partitions = make([]Partition, 50)
	}
	text := Describe(groups, now)
	if strings.Count(text, "\n") != 15 || !strings.HasPrefix(text, `Group "256"`) || !strings.HasSuffix(text, " and 248 more.") || strings.Contains(text, "\x1b") {
		t.Errorf("want the latest three groups and the number of the others, got:\n%s", text)
	}
}

func TestARebalanceIsNoFailure(t *testing.T) {
	t.Parallel()
	var all Requests
	now := time.Now()
	all.See(0, "shop", &kmsg.HeartbeatRequest{}, &kmsg.HeartbeatResponse{ErrorCode: kerr.RebalanceInProgress.Code}, now)
	all.See(0, "shop", &kmsg.LeaveGroupRequest{}, &kmsg.LeaveGroupResponse{}, now)
	if text := Describe(all.Groups(), now); strings.Contains(text, "REBALANCE_IN_PROGRESS") {
		t.Errorf("the text is:\n%s", text)
	}
}

func TestGroupsThatWereOnlyLookedUpComeLast(t *testing.T) {
	t.Parallel()
	groups := []*Group{{ID: "looked-up", Status: Status{State: "Dead"}}, {ID: "used", Status: Status{State: "Empty"}}}
	if text := Describe(groups, time.Now()); !strings.HasPrefix(text, `Group "used"`) {
		t.Errorf("the text is:\n%s", text)
	}
}

func TestLongNamesKeepTheirEnd(t *testing.T) {
	t.Parallel()
	half := strings.Repeat("é", charactersShown/2-1) + "1"
	for name, want := range map[string]string{half + half: half + half, half + "-" + half: half + "…" + half} {
		if got := quote(name); got != `"`+want+`"` {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}

func TestOnlyConsumersLackOffsets(t *testing.T) {
	t.Parallel()
	const lacks, needsNone = "has not got the offset", "needs no offsets"
	for name, test := range map[string]struct {
		joinedAs string
		status   Status
		want     string
	}{
		"stable workers": {"connect", Status{Type: "classic", ProtocolType: "connect", State: "Stable"}, ""},
		"an unseen join": {"", Status{Type: "classic", ProtocolType: "sr", State: "Stable"}, ""},
		"gone workers":   {"connect", Status{Type: "classic", ProtocolType: "connect", State: "Empty"}, needsNone},
		"no coordinator": {"connect", Status{NoCoordinator: "it has crashed"}, needsNone},
		"consumers":      {"consumer", Status{Type: "classic", ProtocolType: "consumer", State: "Stable"}, lacks},
		"a reused name":  {"connect", Status{Type: "consumer", State: "Stable"}, lacks},
	} {
		var all Requests
		now := time.Now()
		all.See(0, "shop", &kmsg.JoinGroupRequest{ProtocolType: test.joinedAs}, &kmsg.JoinGroupResponse{}, now)
		groups := all.Groups()
		groups[0].SetStatus(test.status)
		if text := Describe(groups, now); !strings.Contains(text, test.want) || (text == "") != (test.want == "") {
			t.Errorf("%s: want %q, got:\n%s", name, test.want, text)
		}
	}
}
