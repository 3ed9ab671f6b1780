package kafka

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine/proxy"
)

// TopicConfigs returns all configs of a topic.
func (c *Cluster) TopicConfigs(topic string) (map[string]string, error) {
	ctx, cancel := c.deadline()
	defer cancel()
	resources := []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic}}
	resp, err := c.Ask(ctx, proxy.AnyBroker, &kmsg.DescribeConfigsRequest{Resources: resources})
	if err != nil {
		return nil, err
	}
	all := map[string]string{}
	for _, r := range resp.(*kmsg.DescribeConfigsResponse).Resources {
		err = known(r.ErrorCode, topic)
		for _, config := range r.Configs {
			all[config.Name] = *cmp.Or(config.Value, new(""))
		}
	}
	return all, err
}

// TopicOverrides implements [engine.Engine].
func (c *Cluster) TopicOverrides(topics []string) map[string]map[string]string {
	ctx, cancel := context.WithTimeout(context.Background(), soon)
	defer cancel()
	q := &kmsg.DescribeConfigsRequest{}
	for _, topic := range topics {
		q.Resources = append(q.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic})
	}
	resp, err := c.Ask(ctx, proxy.AnyBroker, q)
	if err != nil {
		return nil
	}
	all := map[string]map[string]string{}
	for _, r := range resp.(*kmsg.DescribeConfigsResponse).Resources {
		if r.ErrorCode != 0 {
			continue // The user of a proxy may lack the right.
		}
		all[r.ResourceName] = map[string]string{}
		for _, config := range r.Configs {
			if config.Source == kmsg.ConfigSourceDynamicTopicConfig {
				all[r.ResourceName][config.Name] = *cmp.Or(config.Value, new(""))
			}
		}
	}
	return all
}
