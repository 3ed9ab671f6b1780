package groupapi

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// OffsetCommit serves OffsetCommit (8), versions 2-10. The answer waits until the offsets are
// replicated.
//
// v5 drops the retention time. v6 adds leader epochs and v7 static members. v9 serves groups
// of the new protocol, and has an error for unknown groups. v10 names topics by their ids.
func OffsetCommit(r *broker.Request, q *kmsg.OffsetCommitRequest) (kmsg.Response, error) {
	resp := CommitExisting(r.Broker.Image(), q, broker.ErrorCode, func(q *kmsg.OffsetCommitRequest) (*kmsg.OffsetCommitResponse, error) {
		return coordinator.Write(r.Ctx, r.Broker.Groups, r.Broker.GroupPartition(q.Group),
			func(s *groups.Shard) (*kmsg.OffsetCommitResponse, coordinator.Outcome, error) {
				return s.CommitOffsets(r.Client(), q)
			})
	})
	return resp, broker.Ended(r.Ctx)
}

// CommitsByID is the first version of OffsetCommit with topic ids.
const CommitsByID = 10

// CommitExisting calls commit with the partitions of a request that exist, and refuses the
// others. An error of commit is the error of each of its partitions.
func CommitExisting(
	m *election.Image, q *kmsg.OffsetCommitRequest, code func(error) int16,
	commit func(*kmsg.OffsetCommitRequest) (*kmsg.OffsetCommitResponse, error),
) *kmsg.OffsetCommitResponse {
	a := commitAnswer{resp: q.ResponseKind().(*kmsg.OffsetCommitResponse), at: map[string]int{}}
	existing := *q
	existing.Topics = nil
	for _, t := range q.Topics {
		if t = a.refuseUnknown(m, t); len(t.Partitions) > 0 {
			existing.Topics = append(existing.Topics, t)
		}
	}
	if len(existing.Topics) == 0 {
		return a.resp
	}
	committed, err := commit(&existing)
	if err != nil {
		for _, t := range existing.Topics {
			for _, p := range t.Partitions {
				a.add(t.Topic, t.TopicID, p.Partition, code(err))
			}
		}
		return a.resp
	}
	for _, t := range committed.Topics {
		for _, p := range t.Partitions {
			a.add(t.Topic, t.TopicID, p.Partition, p.ErrorCode)
		}
	}
	return a.resp
}

// commitAnswer is an answer that has each topic once (OffsetCommitResponse.Builder).
type commitAnswer struct {
	resp *kmsg.OffsetCommitResponse
	at   map[string]int // the index of each topic
}

// refuseUnknown returns a topic with its name, its id and its existing partitions.
func (a *commitAnswer) refuseUnknown(m *election.Image, t kmsg.OffsetCommitRequestTopic) kmsg.OffsetCommitRequestTopic {
	known, unknown := m.Topics.Get(t.Topic), kerr.UnknownTopicOrPartition
	if a.resp.Version >= CommitsByID {
		known, unknown = m.Topics.ByID(t.TopicID), kerr.UnknownTopicID
	}
	partitions := t.Partitions
	t.Partitions = nil
	if known == nil {
		a.topic(t.Topic, t.TopicID)
		for _, p := range partitions {
			a.add(t.Topic, t.TopicID, p.Partition, unknown.Code)
		}
		return t
	}
	t.Topic, t.TopicID = known.Name, known.ID
	for _, p := range partitions {
		if p.Partition >= 0 && int(p.Partition) < len(known.Partitions) {
			t.Partitions = append(t.Partitions, p)
		} else {
			a.add(t.Topic, t.TopicID, p.Partition, kerr.UnknownTopicOrPartition.Code)
		}
	}
	return t
}

func (a *commitAnswer) topic(name string, id [16]byte) *kmsg.OffsetCommitResponseTopic {
	key := name + string(id[:])
	i, ok := a.at[key]
	if !ok {
		i = len(a.resp.Topics)
		a.at[key] = i
		a.resp.Topics = append(a.resp.Topics, kmsg.OffsetCommitResponseTopic{Topic: name, TopicID: id})
	}
	return &a.resp.Topics[i]
}

func (a *commitAnswer) add(name string, id [16]byte, partition int32, code int16) {
	t := a.topic(name, id)
	t.Partitions = append(t.Partitions, kmsg.OffsetCommitResponseTopicPartition{Partition: partition, ErrorCode: code})
}
