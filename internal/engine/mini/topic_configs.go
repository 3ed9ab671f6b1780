package mini

import "github.com/minikafka/minikafka/internal/protocol/configs"

// TopicConfigs returns all configs of a topic. Defaults are those of the broker with its first replica.
func (c *Cluster) TopicConfigs(topic string) (map[string]string, error) {
	m := c.metadata()
	if m == nil || m.Topics[topic] == nil {
		return nil, c.unknownPartition(topic, 0)
	}
	t := m.Topics[topic]
	n, err := c.needBroker(t.Partitions[0].Replicas[0])
	if err != nil {
		return nil, err
	}
	speaks := n.currentConfig().Release.Name
	values := configs.BrokerValues{Own: m.BrokerConfigs[n.ID()], Cluster: m.ClusterConfigs, Static: n.config.Static, Release: speaks}.Topic(t.Configs)
	all := map[string]string{}
	for _, config := range (configs.Rules{Release: speaks}).All(configs.Topic) {
		all[config.Name] = values.Value(config.Name)
	}
	return all, nil
}

// TopicOverrides implements [engine.Engine].
func (c *Cluster) TopicOverrides(topics []string) map[string]map[string]string {
	m := c.metadata()
	all := map[string]map[string]string{}
	for _, topic := range topics {
		if m != nil && m.Topics[topic] != nil {
			all[topic] = merged(m.Topics[topic].Configs)
		}
	}
	return all
}
