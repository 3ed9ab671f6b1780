package recordapi

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/broker"
)

// respond makes the answer, with one entry for each partition.
func (p *producing) respond() kmsg.Response {
	resp := p.q.ResponseKind().(*kmsg.ProduceResponse)
	places := make(map[topicPartition]int, len(p.q.Topics)) // in resp.Topics, by topic
	var leaders broker.LeaderHints
	next := 0
	for i := range p.q.Topics {
		t := &p.q.Topics[i]
		topic := topicPartition{Topic: t.Topic, TopicID: t.TopicID}
		at, ok := places[topic]
		if !ok {
			at = len(resp.Topics)
			places[topic] = at
			resp.Topics = append(resp.Topics, kmsg.ProduceResponseTopic{
				Topic: t.Topic, TopicID: t.TopicID,
				Partitions: make([]kmsg.ProduceResponseTopicPartition, 0, len(t.Partitions)),
			})
		}
		for range t.Partitions {
			part := &p.parts[next]
			next++
			if !part.superseded {
				resp.Topics[at].Partitions = append(resp.Topics[at].Partitions, p.respondPart(part, &leaders))
			}
		}
	}
	leaders.Pace(p.r.Ctx)
	for _, b := range leaders.Brokers {
		n := kmsg.ProduceResponseBroker{NodeID: b.ID, Rack: broker.Rack(b)}
		n.Host, n.Port = p.r.Endpoint(b)
		resp.Brokers = append(resp.Brokers, n)
	}
	return resp
}

func (p *producing) respondPart(part *producePart, leaders *broker.LeaderHints) kmsg.ProduceResponseTopicPartition {
	out := kmsg.NewProduceResponseTopicPartition()
	out.Partition = part.partition
	out.ErrorCode = broker.ErrorCode(part.err)
	out.BaseOffset = part.appended.Base
	out.LogStartOffset = part.appended.LogStartOffset
	out.LogAppendTime = -1
	switch {
	case part.appended.Base < 0:
	case part.appended.Duplicate:
		out.LogAppendTime = part.appended.DuplicateTimestamp
	case part.settings.Rules.LogAppendTime:
		out.LogAppendTime = part.batch.MaxTimestamp
	}
	out.ErrorMessage = part.message
	if refused, ok := errors.AsType[*log.ValidationError](part.err); ok && len(refused.Records) > 0 {
		out.ErrorMessage = &refused.Message
		for _, r := range refused.Records {
			e := kmsg.ProduceResponseTopicPartitionErrorRecord{RelativeOffset: r.Index, ErrorMessage: &r.Message}
			out.ErrorRecords = append(out.ErrorRecords, e)
		}
	}
	if out.ErrorCode == kerr.NotLeaderForPartition.Code && p.q.Version >= 10 {
		out.CurrentLeader.LeaderID, out.CurrentLeader.LeaderEpoch = p.r.Broker.CurrentLeader(part.id, leaders)
	}
	return out
}
