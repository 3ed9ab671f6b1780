package clientlog

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
)

// failure is an error code in a response.
type failure struct {
	code int16
	// topic is "" unless the code is that of a partition.
	topic     string
	partition int32
	reason    *string // the response's error message
}

// partitionIn returns nil if the failure has no partition, or an unknown one.
func (f failure) partitionIn(m *election.Image) *election.Partition {
	t := m.Topics.Get(f.topic)
	if t == nil {
		return nil
	}
	return m.Partition(log.PartitionID{Topic: t.ID, Partition: f.partition})
}

// eachFailure calls visit for the errors of a response that may have an explanation. It reads every response, so it
// does without [walk], whose reflection is slow and allocates. With successes, it also calls visit for the code 0.
func eachFailure(m *election.Image, resp kmsg.Response, successes bool, visit func(failure)) {
	if code, reason := errorOfWhole(resp); code != 0 || successes {
		visit(failure{code: code, reason: reason})
	}
	ofPartition := func(code int16, topic string, id log.TopicID, partition int32) {
		if code != 0 || successes {
			visit(failure{code: code, topic: topicName(m, topic, id), partition: partition})
		}
	}
	eachPartition(resp, ofPartition)
	eachOffset(resp, ofPartition)
}

func errorOfWhole(resp kmsg.Response) (code int16, reason *string) {
	switch resp := resp.(type) {
	case *kmsg.SASLHandshakeResponse:
		return resp.ErrorCode, nil
	case *kmsg.InitProducerIDResponse:
		return resp.ErrorCode, nil
	case *kmsg.FindCoordinatorResponse:
		for i := range resp.Coordinators {
			if code := resp.Coordinators[i].ErrorCode; code != 0 {
				return code, nil
			}
		}
		return resp.ErrorCode, nil
	case *kmsg.JoinGroupResponse:
		return resp.ErrorCode, nil
	case *kmsg.SyncGroupResponse:
		return resp.ErrorCode, nil
	case *kmsg.HeartbeatResponse:
		return resp.ErrorCode, nil
	case *kmsg.ConsumerGroupHeartbeatResponse:
		return resp.ErrorCode, resp.ErrorMessage
	case *kmsg.ShareGroupHeartbeatResponse:
		return resp.ErrorCode, resp.ErrorMessage
	case *kmsg.StreamsGroupHeartbeatResponse:
		return resp.ErrorCode, resp.ErrorMessage
	}
	return 0, nil
}

// partitionVisitor gets the code of a partition, whose topic has a name or an id.
type partitionVisitor func(code int16, topic string, id log.TopicID, partition int32)

func eachPartition(resp kmsg.Response, visit partitionVisitor) {
	switch resp := resp.(type) {
	case *kmsg.ProduceResponse:
		for _, t := range resp.Topics {
			for i := range t.Partitions {
				visit(t.Partitions[i].ErrorCode, t.Topic, t.TopicID, t.Partitions[i].Partition)
			}
		}
	case *kmsg.FetchResponse:
		for _, t := range resp.Topics {
			for i := range t.Partitions {
				visit(t.Partitions[i].ErrorCode, t.Topic, t.TopicID, t.Partitions[i].Partition)
			}
		}
	case *kmsg.ListOffsetsResponse:
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				visit(p.ErrorCode, t.Topic, log.TopicID{}, p.Partition)
			}
		}
	case *kmsg.MetadataResponse:
		for _, t := range resp.Topics {
			for i := range t.Partitions {
				visit(t.Partitions[i].ErrorCode, nameOrEmpty(t.Topic), t.TopicID, t.Partitions[i].Partition)
			}
		}
	}
}

// eachOffset is [eachPartition] for the offsets of groups.
func eachOffset(resp kmsg.Response, visit partitionVisitor) {
	switch resp := resp.(type) {
	case *kmsg.OffsetCommitResponse:
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				visit(p.ErrorCode, t.Topic, t.TopicID, p.Partition)
			}
		}
	case *kmsg.OffsetFetchResponse:
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				visit(p.ErrorCode, t.Topic, log.TopicID{}, p.Partition)
			}
		}
		for _, g := range resp.Groups {
			for _, t := range g.Topics {
				for _, p := range t.Partitions {
					visit(p.ErrorCode, t.Topic, t.TopicID, p.Partition)
				}
			}
		}
	}
}

func nameOrEmpty(name *string) string {
	if name == nil {
		return ""
	}
	return *name
}
