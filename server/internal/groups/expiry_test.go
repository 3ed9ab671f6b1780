package groups

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// withOrders gives the harness a topic orders with one partition.
func (h *harness) withOrders(id byte) {
	t := &election.Topic{Name: "orders", ID: [16]byte{id}, Partitions: []*election.Partition{{}}}
	h.Metadata.Topics = h.Metadata.Topics.With(t)
}

func (h *harness) must(op func(*Shard) (coordinator.Outcome, error)) {
	h.t.Helper()
	if err := h.do(op); err != nil {
		h.t.Fatal(err)
	}
}

// remains describes what is left of group g.
func (h *harness) remains() string {
	g, ok := h.shard.groups.Get("g")
	if !ok {
		return "nothing"
	}
	left := string(g.kind())
	if !g.empty() {
		left += ", member"
	}
	if h.offsetAt("g", "orders", h.committed) >= 0 {
		left += ", offset"
	}
	if len(h.shard.InitializedShares("g", h.committed)) > 0 {
		left += ", start offset"
	}
	return left
}

// joiners let a member join group g, for each kind of group.
var joiners = map[kind]func(*harness){
	classic: func(h *harness) { h.stable(1) },
	consumer: func(h *harness) {
		h.must(func(s *Shard) (coordinator.Outcome, error) {
			_, o, err := s.ConsumerGroupHeartbeat(Client{}, &kmsg.ConsumerGroupHeartbeatRequest{
				Group: "g", MemberID: "m", SubscribedTopicNames: []string{"orders"},
			})
			return o, err
		})
	},
	streams: func(h *harness) {
		h.must(func(s *Shard) (coordinator.Outcome, error) {
			_, _, o, err := s.StreamsGroupHeartbeat(Client{}, &kmsg.StreamsGroupHeartbeatRequest{
				Group: "g", MemberID: "m", ProcessID: new("p"),
				Topology: &topology{Subtopologies: []subtopology{{SubtopologyID: "0", SourceTopics: []string{"orders"}}}},
			})
			return o, err
		})
	},
	share: func(h *harness) {
		var wanted *ShareInitialization
		h.must(func(s *Shard) (o coordinator.Outcome, err error) {
			_, wanted, o, err = s.ShareGroupHeartbeat(Client{}, &kmsg.ShareGroupHeartbeatRequest{
				GroupID: "g", MemberID: "m", SubscribedTopicNames: []string{"orders"},
			})
			return o, err
		})
		h.must(func(s *Shard) (coordinator.Outcome, error) { return s.SharesInitialized("g", wanted.Partitions, nil) })
	},
}

// TestIdleGroups lets the only member of a group fall silent, with the default configs. Its session ends, a group without
// offsets goes within ten minutes, and offsets after seven days. Share groups stay.
func TestIdleGroups(t *testing.T) {
	t.Parallel()
	const week = 7 * 24 * time.Hour
	moments := []time.Duration{time.Second, time.Minute, 11 * time.Minute, week - time.Minute, week + 11*time.Minute, 3 * week}
	for _, c := range []struct {
		kind    kind
		commits bool
		want    []string // at the moments; the last one stays
	}{
		{classic, false, []string{"classic, member", "classic", "nothing"}},
		{classic, true, []string{"classic, member, offset", "classic, offset", "classic, offset", "classic, offset", "nothing"}},
		{consumer, false, []string{"consumer, member", "consumer", "nothing"}},
		{consumer, true, []string{"consumer, member, offset", "consumer, offset", "consumer, offset", "consumer, offset", "nothing"}},
		{streams, false, []string{"streams, member", "streams", "nothing"}},
		{streams, true, []string{"streams, member, offset", "streams, offset", "streams, offset", "streams, offset", "nothing"}},
		{share, false, []string{"share, member, start offset", "share, start offset"}},
	} {
		for _, reloads := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/commits=%t/reloads=%t", c.kind, c.commits, reloads), func(t *testing.T) {
				t.Parallel()
				h := newHarness(t, nil)
				h.withOrders(1)
				if c.commits {
					h.commitAs("", -1, 5)
				}
				joiners[c.kind](h)
				began := h.Clock
				for i, moment := range moments {
					if reloads {
						h.load(h.log)
					}
					h.pass(began.Add(moment).Sub(h.Clock))
					if got, want := h.remains(), c.want[min(i, len(c.want)-1)]; got != want {
						t.Errorf("after %v there is %s, want %s", moment, got, want)
					}
				}
			})
		}
	}
}

// TestOffsetsOfAnEarlierTopic: a coordinator that sees the deletion of a topic hides its offsets at once.
// As in Kafka, one that has missed the deletion keeps them.
func TestOffsetsOfAnEarlierTopic(t *testing.T) {
	t.Parallel()
	image := func(id byte) *election.Image {
		orders := &election.Topic{Name: "orders", ID: log.TopicID{id}}
		return &election.Image{Topics: election.Topics{}.With(orders)}
	}
	for sees, want := range map[bool]string{true: "-1 in 0 topics", false: "5 in 1 topics"} {
		h := newHarness(t, nil)
		h.Metadata = image(1)
		h.shard.Changed(h.Metadata)
		q := commitRequest("g", "", -1, "orders", 5)
		q.Topics[0].TopicID = [16]byte{1}
		h.sendCommit(q)
		h.Metadata = image(2)
		if sees {
			h.shard.Changed(h.Metadata)
		} else {
			h.load(h.log)
		}
		for _, when := range []string{"before", "after"} {
			all, err := h.shard.FetchOffsets(&kmsg.OffsetFetchRequestGroup{Group: "g"}, h.committed)
			got := fmt.Sprintf("%d in %d topics", h.offsetAt("g", "orders", h.committed), len(all.Topics))
			if err != nil || got != want {
				t.Errorf("sees the deletion: %t; %s the timers: %s, %v; want %s", sees, when, got, err, want)
			}
			h.pass(0)
		}
		if len(h.shard.deleting) > 0 {
			t.Error("the shard still remembers the deleted topic")
		}
	}
}

// The request has found the first topic, and reaches the shard when a second one has its name.
func TestCommitThatMeetsADeletion(t *testing.T) {
	t.Parallel()
	h := newHarness(t, nil)
	h.withOrders(2)
	for id, records := range map[byte]int{1: 0, 2: 1} {
		q := commitRequest("g", "", -1, "orders", 5)
		q.Topics[0].TopicID = [16]byte{id}
		for _, transactional := range []bool{false, true} {
			resp, o, err := h.shard.commit(Client{}, q, transactional, 0)
			if err != nil || resp.Topics[0].Partitions[0].ErrorCode != 0 || len(o.Records) != records {
				t.Errorf("topic %d, transactional=%t: %d records, want %d: %+v, %v", id, transactional, len(o.Records), records, resp, err)
			}
		}
	}
}
