package broker

import "github.com/minikafka/minikafka/election"

// FitReplicas lowers the replication factor of internal topics, and of those that ask for the
// default, to the number of brokers. It does nothing without [Config.FitReplicas].
func (b *Broker) FitReplicas(topics []election.NewTopic) {
	if !b.Config.FitReplicas {
		return
	}
	image := b.Image()
	brokers := int16(len(image.Brokers))
	for i := range topics {
		switch t := &topics[i]; {
		case InternalTopic(t.Name):
			t.ReplicationFactor = min(t.ReplicationFactor, brokers)
		case t.ReplicationFactor == -1 && len(t.Assignment) == 0:
			t.ReplicationFactor = min(int16(b.Values(image).Int("default.replication.factor")), brokers)
		}
	}
}
