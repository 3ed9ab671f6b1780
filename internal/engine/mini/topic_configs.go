package mini

import (
	"cmp"
	"strconv"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/configs"
)

// TopicConfigs returns all configs of a topic. Defaults are those of the broker with its first replica.
func (c *Cluster) TopicConfigs(topic string) (map[string]string, error) {
	m := c.metadata()
	if m == nil || m.Topics.Get(topic) == nil {
		return nil, c.unknownPartition(topic, 0)
	}
	t := m.Topics.Get(topic)
	n, err := c.needBroker(t.Partitions[0].Replicas[0])
	if err != nil {
		return nil, err
	}
	speaks := n.currentConfig().Release.Name
	values := n.topicValues(m, t)
	all := map[string]string{}
	for _, config := range (configs.Rules{Release: speaks}).All(configs.Topic) {
		all[config.Name] = values.Value(config.Name)
	}
	return all, nil
}

// topicValues returns the configs of a topic as a broker applies them.
func (n *Node) topicValues(m *election.Image, t *election.Topic) configs.TopicValues {
	speaks := n.currentConfig().Release.Name
	return configs.BrokerValues{Own: m.BrokerConfigs[n.ID()], Cluster: m.ClusterConfigs, Static: n.config.Static, Release: speaks}.Topic(t.Configs)
}

// minISROf returns the MinISR of [cluster.PartitionState], as the leader or else the first replica applies it.
func (c *Cluster) minISROf(m *election.Image, topic string, p *election.Partition) int {
	n := cmp.Or(c.nodes.broker(p.Leader), c.nodes.broker(p.Replicas[0]))
	if n == nil {
		return 0
	}
	least, _ := strconv.Atoi(n.topicValues(m, m.Topics.Get(topic)).Value(minISR)) // The controller has checked it.
	if n.currentConfig().Release.LowersMinISR() {
		return min(least, len(p.Replicas))
	}
	return least
}

// TopicOverrides implements [engine.Engine].
func (c *Cluster) TopicOverrides(topics []string) map[string]map[string]string {
	m := c.metadata()
	all := map[string]map[string]string{}
	for _, topic := range topics {
		if m != nil && m.Topics.Get(topic) != nil {
			all[topic] = merged(m.Topics.Get(topic).Configs)
		}
	}
	return all
}
