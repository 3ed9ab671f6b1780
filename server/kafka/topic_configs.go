package kafka

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/proxy"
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
