package mini_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
)

// ofConsumerProtocol makes a consumer a member of the new protocol (KIP-848).
func ofConsumerProtocol() []kgo.Opt {
	return []kgo.Opt{serverSide(), kgo.Balancers(kgo.StickyBalancer())}
}

// TestConsumerGroupRegex has a member subscribe to what a regular expression
// matches, also when that is made later.
func TestConsumerGroupRegex(t *testing.T) {
	t.Parallel()
	needsNewestFranz(t)
	withCrew(t, func(w *crew) {
		w.c.CreateTopic("bills", 1)
		w.hire(append(ofConsumerProtocol(), kgo.ConsumeRegex(), kgo.ConsumeTopics("order.*"), kgo.MetadataMaxAge(100*time.Millisecond))...)
		w.members(1)
		w.c.CreateTopic("orders2", 3)
		w.c.Wait("the member to have the new topic", func() bool {
			g := w.c.Group("crew")
			return len(g.Members) == 1 && len(g.Members[0].Assigned["orders2"]) == 3
		})
		if got := w.c.Group("crew").Members[0].Assigned["bills"]; len(got) != 0 {
			w.t.Errorf("the member has partitions %v of another topic", got)
		}
	})
}

// TestMigrateLive takes a group from classic to consumer members and back while it
// reads.
func TestMigrateLive(t *testing.T) {
	t.Parallel()
	needsNewestFranz(t)
	withCrew(t, func(w *crew) {
		w.hire(kgo.Balancers(kgo.CooperativeStickyBalancer()))
		w.send(5 * time.Second)
		w.members(1)
		second := w.hire(ofConsumerProtocol()...)
		w.send(5 * time.Second)
		if g := w.members(2); g.Type != "consumer" {
			w.t.Errorf("the group is of type %s", g.Type)
		}
		second.Close()
		w.send(5 * time.Second)
		if g := w.members(1); g.Type != "classic" {
			w.t.Errorf("the group is of type %s", g.Type)
		}
		w.caughtUp()
	})
}

// TestConsumerGroupsCanBeOff: by the feature group.version, and by a config.
func TestConsumerGroupsCanBeOff(t *testing.T) {
	t.Parallel()
	for what, off := range map[string]minikafka.Option{
		"feature": func(o *cluster.Options) { o.Features = map[string]int16{"group.version": 0} },
		"config":  minikafka.Config("group.coordinator.rebalance.protocols", "classic"),
	} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			c := minikafka.Start(t, minikafka.Topic("orders", 2), off)
			to := newGroupClient(t, c, c.Coordinator("readers"))
			q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
			q.Group, q.MemberID, q.RebalanceTimeoutMillis = "readers", "m", 10_000
			q.SubscribedTopicNames, q.Topics = []string{"orders"}, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
			if got := asks[*kmsg.ConsumerGroupHeartbeatResponse](to, q); got.ErrorCode != kerr.UnsupportedVersion.Code {
				t.Errorf("heartbeat: %+v", got)
			}
			d := kmsg.NewPtrConsumerGroupDescribeRequest()
			d.Groups = []string{"readers"}
			if got := asks[*kmsg.ConsumerGroupDescribeResponse](to, d); got.Groups[0].ErrorCode != kerr.UnsupportedVersion.Code {
				t.Errorf("described: %+v", got)
			}
		})
	}
}
