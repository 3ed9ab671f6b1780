package recordapi

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/broker"
)

// Replica ids of clients (ListOffsetsRequest).
const (
	consumerReplica  = -1
	debuggingReplica = -2
)

var noOffset = log.TimestampOffset{Offset: -1, Timestamp: -1, LeaderEpoch: -1}

// ListOffsets serves ListOffsets (2), versions 1-11.
//
// v2 has isolation levels; v4 has leader epochs; v5 returns OFFSET_NOT_AVAILABLE where earlier
// ones return LEADER_NOT_AVAILABLE; v7 finds the largest timestamp, v8 the local log start; v9
// to v11 are about tiered storage, of which there is none.
func ListOffsets(r *broker.Request, q *kmsg.ListOffsetsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.ListOffsetsResponse)
	m := r.Broker.Image()
	count := map[topicPartition]int{}
	for i := range q.Topics {
		for _, p := range q.Topics[i].Partitions {
			count[topicPartition{Topic: q.Topics[i].Topic, Partition: p.Partition}]++
		}
	}
	for _, t := range q.Topics {
		out := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			key := topicPartition{Topic: t.Topic, Partition: p.Partition}
			n := count[key]
			if n == 0 {
				continue // answered where it was named first
			}
			count[key] = 0
			a := kmsg.NewListOffsetsResponseTopicPartition()
			a.Partition = p.Partition
			found, err := noOffset, error(kerr.InvalidRequest)
			if n == 1 {
				found, err = listOffset(r.Broker, m, q, t.Topic, &p)
			}
			a.Offset, a.Timestamp, a.LeaderEpoch = found.Offset, found.Timestamp, found.LeaderEpoch
			a.ErrorCode = broker.ErrorCode(err)
			out.Partitions = append(out.Partitions, a)
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp, nil
}

func listOffset(
	b *broker.Broker, m *election.Image, q *kmsg.ListOffsetsRequest, topic string, p *kmsg.ListOffsetsRequestTopicPartition,
) (log.TimestampOffset, error) {
	if unsupportedTime(p.Timestamp, q.Version) {
		return noOffset, kerr.UnsupportedVersion
	}
	_, r, err := b.Partition(m, topic, p.Partition)
	if err != nil {
		return noOffset, err
	}
	o := replication.OffsetRequest{Time: p.Timestamp, LeaderEpoch: p.CurrentLeaderEpoch, AnyReplica: q.ReplicaID == debuggingReplica}
	switch {
	case q.ReplicaID != consumerReplica:
		o.Isolation = replication.ReadLogEnd
	case q.IsolationLevel == 1:
		o.Isolation = replication.ReadCommitted
	}
	found, err := r.LookupOffset(o)
	if q.Version < 5 && errors.Is(err, replication.ErrOffsetNotAvailable) {
		err = kerr.LeaderNotAvailable
	}
	return found, err
}

// unsupportedTime reports whether a version lacks one of the special times
// (ReplicaManager.isListOffsetsTimestampUnsupported).
func unsupportedTime(time int64, version int16) bool {
	switch time {
	case replication.TimeLatest, replication.TimeEarliest:
		return false
	case replication.TimeMax:
		return version < 7
	case replication.TimeEarliestLocal:
		return version < 8
	case replication.TimeLatestTiered:
		return version < 9
	case replication.TimePendingUpload:
		return version < 11
	}
	return time < 0
}
