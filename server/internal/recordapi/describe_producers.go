package recordapi

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// DescribeProducers serves DescribeProducers (61), version 0. It returns the producer state
// of this broker's replica, leader or not.
func DescribeProducers(r *broker.Request, q *kmsg.DescribeProducersRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DescribeProducersResponse)
	m := r.Broker.Image()
	for _, t := range q.Topics {
		out := kmsg.DescribeProducersResponseTopic{Topic: t.Topic}
		err := election.ValidateTopicName(t.Topic)
		message := broker.ErrorMessage(err)
		if err == nil && m.Topics.Get(t.Topic) == nil {
			err, message = kerr.UnknownTopicOrPartition, &kerr.UnknownTopicOrPartition.Description
		}
		for _, p := range t.Partitions {
			a := kmsg.NewDescribeProducersResponseTopicPartition()
			a.Partition = p
			a.ActiveProducers = []kmsg.DescribeProducersResponseTopicPartitionActiveProducer{}
			if err != nil {
				a.ErrorCode, a.ErrorMessage = broker.ErrorCode(err), message
			} else {
				describeProducers(r.Broker, m, t.Topic, &a)
			}
			out.Partitions = append(out.Partitions, a)
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp, nil
}

func describeProducers(b *broker.Broker, m *election.Image, topic string, a *kmsg.DescribeProducersResponseTopicPartition) {
	_, r, err := b.Partition(m, topic, a.Partition)
	if err != nil {
		a.ErrorCode = broker.ErrorCode(err)
		return
	}
	for _, p := range r.Log().Producers() {
		o := kmsg.NewDescribeProducersResponseTopicPartitionActiveProducer()
		o.ProducerID, o.ProducerEpoch, o.LastSequence = p.ID, int32(p.Epoch), p.LastSequence
		o.LastTimestamp, o.CoordinatorEpoch, o.CurrentTxnStartOffset = p.LastTimestamp, p.CoordinatorEpoch, p.TxnStart
		a.ActiveProducers = append(a.ActiveProducers, o)
	}
}
