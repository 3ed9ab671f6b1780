package groupapi

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
	"github.com/minikafka/minikafka/server/internal/groups"
)

const (
	fetchErrors  = 2  // the first version of OffsetFetch with an error of the group,
	fetchesLists = 8  // with a list of groups,
	fetchesByID  = 10 // and with topic ids
)

// OffsetFetch serves OffsetFetch (9), versions 1-10, with the replicated offsets.
//
// v2 returns all offsets of a group for null topics, and the error of a group once instead of
// for each partition. v5 adds leader epochs. v7 may require stable offsets: the answer then
// waits until all offsets are replicated. v8 has a list of groups, v9 names the member, and
// v10 names topics by their ids.
func OffsetFetch(r *broker.Request, q *kmsg.OffsetFetchRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.OffsetFetchResponse)
	if q.Version < fetchesLists {
		g := kmsg.NewOffsetFetchRequestGroup()
		g.Group = q.Group
		if q.Topics != nil {
			g.Topics = []kmsg.OffsetFetchRequestGroupTopic{}
		}
		for _, t := range q.Topics {
			g.Topics = append(g.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: t.Topic, Partitions: t.Partitions})
		}
		answer := fetchOffsets(r, q, &g)
		resp.ErrorCode = answer.ErrorCode
		for _, t := range answer.Topics {
			a := kmsg.OffsetFetchResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				a.Partitions = append(a.Partitions, kmsg.OffsetFetchResponseTopicPartition(p))
			}
			resp.Topics = append(resp.Topics, a)
		}
		return resp, broker.Ended(r.Ctx)
	}
	resp.Groups = make([]kmsg.OffsetFetchResponseGroup, len(q.Groups))
	broker.Together(len(q.Groups), func(i int) { resp.Groups[i] = fetchOffsets(r, q, &q.Groups[i]) })
	return resp, broker.Ended(r.Ctx)
}

// fetchOffsets answers for one group.
func fetchOffsets(r *broker.Request, q *kmsg.OffsetFetchRequest, g *kmsg.OffsetFetchRequestGroup) kmsg.OffsetFetchResponseGroup {
	m := r.Broker.Image()
	asked := *g
	var refused []kmsg.OffsetFetchResponseGroupTopic
	if q.Version >= fetchesByID && g.Topics != nil {
		asked.Topics, refused = nameTopics(m, g.Topics)
	}
	resp, err := readOffsets(r, &asked, q.RequireStable)
	if err != nil {
		return fetchError(g, broker.ErrorCode(err), q.Version)
	}
	if q.Version >= fetchesByID && g.Topics == nil {
		resp.Topics = withTopicIDs(m, resp.Topics)
	}
	resp.Topics = append(resp.Topics, refused...)
	return resp
}

func readOffsets(r *broker.Request, g *kmsg.OffsetFetchRequestGroup, stable bool) (kmsg.OffsetFetchResponseGroup, error) {
	partition := r.Broker.GroupPartition(g.Group)
	if !stable {
		return broker.ReadGroups(r, partition, func(s *groups.Shard, committed int64) (kmsg.OffsetFetchResponseGroup, error) {
			return s.FetchOffsets(g, committed)
		})
	}
	resp, err := coordinator.Write(r.Ctx, r.Broker.Groups, partition, func(s *groups.Shard) (kmsg.OffsetFetchResponseGroup, coordinator.Outcome, error) {
		resp, err := s.FetchOffsets(g, timeline.Latest)
		return resp, coordinator.Outcome{}, err
	})
	if errors.Is(err, kerr.CoordinatorNotAvailable) { // Earlier writes were not replicated in time (handleOffsetFetchException).
		err = kerr.NotCoordinator
	}
	return resp, err
}

// nameTopics adds the names of topics that are given by their ids, and refuses unknown ones.
func nameTopics(m *election.Image, topics []kmsg.OffsetFetchRequestGroupTopic) (
	named []kmsg.OffsetFetchRequestGroupTopic, refused []kmsg.OffsetFetchResponseGroupTopic,
) {
	named = []kmsg.OffsetFetchRequestGroupTopic{}
	for _, t := range topics {
		if known := m.Topics.ByID(t.TopicID); known != nil {
			t.Topic = known.Name
			named = append(named, t)
			continue
		}
		refused = append(refused, fetchTopicError(&t, kerr.UnknownTopicID.Code))
	}
	return named, refused
}

// withTopicIDs adds the ids of topics, and leaves out deleted topics.
func withTopicIDs(m *election.Image, topics []kmsg.OffsetFetchResponseGroupTopic) []kmsg.OffsetFetchResponseGroupTopic {
	var existing []kmsg.OffsetFetchResponseGroupTopic
	for _, t := range topics {
		if known := m.Topics.Get(t.Topic); known != nil {
			t.TopicID = known.ID
			existing = append(existing, t)
		}
	}
	return existing
}

// fetchError answers with an error of the group (OffsetFetchResponse.groupError).
func fetchError(g *kmsg.OffsetFetchRequestGroup, code, version int16) kmsg.OffsetFetchResponseGroup {
	resp := kmsg.OffsetFetchResponseGroup{Group: g.Group}
	if version >= fetchErrors {
		resp.ErrorCode = code
		return resp
	}
	for i := range g.Topics {
		resp.Topics = append(resp.Topics, fetchTopicError(&g.Topics[i], code))
	}
	return resp
}

func fetchTopicError(t *kmsg.OffsetFetchRequestGroupTopic, code int16) kmsg.OffsetFetchResponseGroupTopic {
	a := kmsg.OffsetFetchResponseGroupTopic{Topic: t.Topic, TopicID: t.TopicID}
	for _, p := range t.Partitions {
		a.Partitions = append(a.Partitions, kmsg.OffsetFetchResponseGroupTopicPartition{
			Partition: p, Offset: -1, LeaderEpoch: -1, Metadata: new(string), ErrorCode: code,
		})
	}
	return a
}
