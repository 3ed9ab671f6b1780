package broker

import (
	"maps"
	"strconv"

	"github.com/minikafka/minikafka/election"
)

const defaultReplicas = "default.replication.factor"

// FitReplicas lowers the replication factor of internal topics, and of those that ask for the
// default, to the number of brokers. Without [Config.FitReplicas], it only applies a default that the command
// has lowered.
func (b *Broker) FitReplicas(topics []election.NewTopic) {
	image := b.Image()
	brokers := int16(len(image.Brokers))
	usual := b.Values(image).Int(defaultReplicas)
	// The controller knows only the default that the cluster has started with.
	fitsDefault := b.Config.FitReplicas || usual < b.Static.Int(defaultReplicas)
	for i := range topics {
		switch t := &topics[i]; {
		case InternalTopic(t.Name) && b.Config.FitReplicas:
			t.ReplicationFactor = min(t.ReplicationFactor, brokers)
		case t.ReplicationFactor == -1 && len(t.Assignment) == 0 && fitsDefault:
			t.ReplicationFactor = min(int16(usual), brokers)
		}
	}
}

// fitStatic returns the static configs, with those in b.fitted lowered to a number of brokers.
func (b *Broker) fitStatic(brokers int) map[string]string {
	static := b.Config.Static
	for _, name := range b.fitted {
		if brokers > 0 && brokers < int(b.Static.Int(name)) {
			static = maps.Clone(static)
			static[name] = strconv.Itoa(brokers)
		}
	}
	return static
}
