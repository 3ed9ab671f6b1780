package watch

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/server/faults"
)

func TestEachJoinIsAnEvent(t *testing.T) {
	t.Parallel()
	w := New(nil)
	for i, c := range []struct {
		body kmsg.Request
		want int
	}{
		{&kmsg.JoinGroupRequest{Group: "g", ProtocolType: "consumer"}, 1},
		{&kmsg.JoinGroupRequest{Group: "g", ProtocolType: "consumer"}, 2},
		{&kmsg.ConsumerGroupHeartbeatRequest{Group: "g"}, 3},
		{&kmsg.ConsumerGroupHeartbeatRequest{Group: "g", MemberEpoch: 1}, 3},
	} {
		w.follow(&faults.Request{Body: c.body}, &Class{})
		if events := w.Events().All(); len(events) != c.want || events[c.want-1].Kind != judge.Joined {
			t.Fatalf("after request %d, the events are %+v, want %d joins", i, events, c.want)
		}
	}
}
