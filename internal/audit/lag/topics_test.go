package lag

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func askFor(all *Requests, topic string, code int16) {
	resp := &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{Topic: &topic, ErrorCode: code}, {}}}
	all.See(0, "shop", &kmsg.MetadataRequest{}, resp, time.Now())
}

func TestUnassignedTopics(t *testing.T) {
	t.Parallel()
	orders := func(partitions ...int32) []byte {
		a := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: "orders", Partitions: partitions}}}
		return a.AppendTo(nil)
	}
	for name, row := range map[string]struct {
		protocol, topics string // one topic for each member
		assignment       []byte
		want             string
	}{
		"assigned":       {"consumer", "orders orders", orders(0), ""},
		"no partition":   {"consumer", "orders orders", orders(), `"orders"`},
		"different":      {"consumer", "orders refunds", orders(0), `"refunds"; the members subscribed to different topics`},
		"unknown":        {"consumer", "typo", nil, `"typo" (it did not exist when a client asked for it)`},
		"unreadable":     {"consumer", "orders", orders(0)[:9], ""},
		"other protocol": {"connect", "orders", nil, ""},
	} {
		var all Requests
		now := time.Now()
		askFor(&all, "typo", kerr.UnknownTopicOrPartition.Code)
		joined := &kmsg.JoinGroupResponse{LeaderID: "leader"}
		for topic := range strings.FieldsSeq(row.topics) {
			wants := kmsg.ConsumerMemberMetadata{Topics: []string{topic}}
			joined.Members = append(joined.Members, kmsg.JoinGroupResponseMember{ProtocolMetadata: wants.AppendTo(nil)})
		}
		all.See(0, "shop", &kmsg.JoinGroupRequest{ProtocolType: row.protocol}, joined, now)
		assignments := []kmsg.SyncGroupRequestGroupAssignment{{MemberAssignment: row.assignment}}
		all.See(0, "shop", &kmsg.SyncGroupRequest{MemberID: "leader", GroupAssignment: assignments}, &kmsg.SyncGroupResponse{}, now)
		all.See(0, "shop", &kmsg.SyncGroupRequest{MemberID: "follower"}, &kmsg.SyncGroupResponse{}, now)

		groups := all.Groups()
		groups[0].Status = Status{State: "Stable"}
		groups[0].Partitions = []Partition{{Log: &Log{}}} // It has no lag.
		text := Describe(groups, now)
		_, rest, _ := strings.Cut(text, "in the last rebalance: ")
		if got, _, _ := strings.Cut(rest, "\n"); got != row.want {
			t.Errorf("%s: want %q in:\n%s", name, row.want, text)
		}
	}
}

func TestOnlyTheLatestUnknownTopicsAreKept(t *testing.T) {
	t.Parallel()
	var all Requests
	for i := range topicsKept + 1 {
		askFor(&all, strconv.Itoa(i), kerr.UnknownTopicOrPartition.Code)
	}
	askFor(&all, "2", 0)
	if all.isUnknown("0") || !all.isUnknown("1") || all.isUnknown("2") {
		t.Errorf("want all but the oldest and the one that was found, got %v", all.UnknownTopics())
	}
}
