package engine

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/cluster"
)

// SetTopicConfigs changes some configs of a topic, and keeps the others. The topic need not have a leader.
func SetTopicConfigs(ctx context.Context, c cluster.Cluster, topic string, values map[string]string) error {
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic}
	for name, value := range values {
		resource.Configs = append(resource.Configs,
			kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Op: kmsg.IncrementalAlterConfigOpSet, Value: &value})
	}
	ctx, cancel := context.WithTimeout(ctx, Of(c).Patience)
	defer cancel()
	q := &kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{resource}}
	resp, err := Ask[*kmsg.IncrementalAlterConfigsResponse](ctx, c, func() (cluster.Node, error) { return viaLeader(c, topic) }, q)
	if err != nil && resp != nil {
		return fmt.Errorf("minikafka: change the configs of %s: %w%s", topic, err, configs.HintForTopic(values))
	}
	return err
}

// viaLeader returns a running broker. It prefers the leader of a topic's first partition, because another broker may be
// cut off from the controller.
func viaLeader(c cluster.Cluster, topic string) (cluster.Node, error) {
	state, err := c.Partition(topic, 0)
	if err != nil {
		return nil, err
	}
	running := slices.DeleteFunc(slices.Clone(c.Brokers()), func(n cluster.Node) bool { return n.State() != cluster.Running })
	if len(running) == 0 {
		return nil, fmt.Errorf("%w: restart a broker before you change the configs of %s", cluster.ErrNotRunning, topic)
	}
	leader := slices.IndexFunc(running, func(n cluster.Node) bool { return n.ID() == state.Leader })
	return running[max(leader, 0)], nil
}
