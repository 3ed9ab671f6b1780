package kafka

import "context"

// TopicConfigs returns all configs of a topic.
func (c *Cluster) TopicConfigs(topic string) (map[string]string, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	all, err := c.Configs(ctx, []string{topic}, false)
	return all[topic], err
}

// TopicOverrides implements [engine.Engine].
func (c *Cluster) TopicOverrides(topics []string) map[string]map[string]string {
	ctx, cancel := context.WithTimeout(context.Background(), soon)
	defer cancel()
	all, _ := c.Configs(ctx, topics, true) // The user of a proxy may lack the right.
	return all
}
