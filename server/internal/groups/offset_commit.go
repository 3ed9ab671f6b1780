package groups

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// commitKnowsMissingGroups is the first version of OffsetCommit that answers
// GROUP_ID_NOT_FOUND.
const commitKnowsMissingGroups = 9

// txnCommitKnowsGroups is the first version of TxnOffsetCommit that answers
// GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH.
const txnCommitKnowsGroups = 6

// CommitOffsets handles OffsetCommit (OffsetMetadataManager.commitOffset). The caller has
// removed unknown partitions and set both ids and names of topics. The offsets are stored
// together or not at all.
func (s *Shard) CommitOffsets(c Client, q *kmsg.OffsetCommitRequest) (*kmsg.OffsetCommitResponse, coordinator.Outcome, error) {
	return s.commit(c, q, false, commitKnowsMissingGroups)
}

// CommitOffsetsOfTransaction handles TxnOffsetCommit, converted to an OffsetCommit
// (OffsetMetadataManager.commitTransactionalOffset). The caller writes the records in the
// producer's transaction.
func (s *Shard) CommitOffsetsOfTransaction(c Client, q *kmsg.OffsetCommitRequest) (*kmsg.OffsetCommitResponse, coordinator.Outcome, error) {
	resp, o, err := s.commit(c, q, true, txnCommitKnowsGroups)
	if errors.Is(err, kerr.StaleMemberEpoch) && c.Version < txnCommitKnowsGroups {
		err = kerr.IllegalGeneration // the code that old producers know
	}
	return resp, o, err
}

// commit checks the sender (validateOffsetCommit) and commits. Clients know
// GROUP_ID_NOT_FOUND from a version on.
func (s *Shard) commit(
	c Client, q *kmsg.OffsetCommitRequest, transactional bool, knowsMissingGroups int16,
) (*kmsg.OffsetCommitResponse, coordinator.Outcome, error) {
	g, err := s.group(q.Group, timeline.Latest)
	switch {
	case err == nil:
	case q.Generation < 0:
		g = s.newClassic(q.Group)
	case c.Version >= knowsMissingGroups:
		return nil, coordinator.Outcome{}, kerr.GroupIDNotFound
	default:
		return nil, coordinator.Outcome{}, kerr.IllegalGeneration
	}
	check, err := g.checkCommit(commit{
		memberID: q.MemberID, instanceID: q.InstanceID, generation: q.Generation, transactional: transactional, version: c.Version,
	})
	if err != nil {
		return nil, coordinator.Outcome{}, err
	}
	if g, ok := g.(*classicGroup); ok && !transactional && g.in(stateStable, statePreparing) {
		if m := g.members[q.MemberID]; m != nil {
			s.renew(g, m)
		}
	}
	return s.commitChecked(q, check)
}

func (s *Shard) commitChecked(q *kmsg.OffsetCommitRequest, check partitionCheck) (*kmsg.OffsetCommitResponse, coordinator.Outcome, error) {
	now := s.ctx.Now().UnixMilli()
	expires := int64(-1)
	if q.RetentionTimeMillis != -1 {
		expires = durations.AddMillis(now, q.RetentionTimeMillis)
	}
	resp := q.ResponseKind().(*kmsg.OffsetCommitResponse)
	var o coordinator.Outcome
	for _, t := range q.Topics {
		a := kmsg.OffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, p := range t.Partitions {
			b := kmsg.OffsetCommitResponseTopicPartition{Partition: p.Partition}
			switch {
			case s.tooLong(p.Metadata):
				b.ErrorCode = kerr.OffsetMetadataTooLarge.Code
			case s.isDeleted(t.TopicID):
				// The commit counts as earlier than the deletion, which has removed its offset. After an error, the client
				// might repeat the commit for a new topic of that name.
			default:
				if check != nil {
					if err := check(t.Topic, t.TopicID, p.Partition); err != nil {
						return nil, coordinator.Outcome{}, err
					}
				}
				o.Records = append(o.Records, offsetRecord(q.Group, topicPartition{t.Topic, p.Partition}, committed{
					offset: p.Offset, leaderEpoch: p.LeaderEpoch, metadata: orEmpty(p.Metadata),
					timestamp: now, expires: expires, topicID: t.TopicID,
				}))
			}
			a.Partitions = append(a.Partitions, b)
		}
		resp.Topics = append(resp.Topics, a)
	}
	return resp, o, nil
}

// isDeleted reports whether a topic has been deleted since a request found it. The topic cannot be too new for the shard,
// because a broker gives each image to its shards before its requests see it.
func (s *Shard) isDeleted(topicID [16]byte) bool {
	return topicID != [16]byte{} && s.image.Topics.ByID(topicID) == nil
}

// tooLong reports whether metadata exceeds offset.metadata.max.bytes, which Kafka counts in
// UTF-16 units.
func (s *Shard) tooLong(metadata *string) bool {
	n := 0
	for _, r := range orEmpty(metadata) {
		if n++; r > 0xffff {
			n++
		}
	}
	return n > int(s.config.Settings.OffsetMetadataMaxBytes)
}

func orEmpty(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

func orNil(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}
