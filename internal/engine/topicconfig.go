package engine

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/cluster"
)

// SetTopicConfigs changes some configs of a topic, and keeps the others. The topic need not have a leader.
func SetTopicConfigs(ctx context.Context, c cluster.Cluster, topic string, values map[string]string) error {
	state, err := c.Partition(topic, 0)
	if err != nil {
		return err
	}
	running := slices.DeleteFunc(slices.Clone(c.Brokers()), func(n cluster.Node) bool { return n.State() != cluster.Running })
	if len(running) == 0 {
		return fmt.Errorf("%w: restart a broker before you change the configs of %s", cluster.ErrNotRunning, topic)
	}
	// Another broker may be cut off from the controller.
	leader := slices.IndexFunc(running, func(n cluster.Node) bool { return n.ID() == state.Leader })
	via := running[max(leader, 0)]

	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic}
	for name, value := range values {
		resource.Configs = append(resource.Configs,
			kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Op: kmsg.IncrementalAlterConfigOpSet, Value: &value})
	}
	stage := Of(c)
	ctx, cancel := context.WithTimeout(ctx, stage.Patience)
	defer cancel()
	q := &kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{resource}}
	response, err := stage.Ask(ctx, via.ID(), q)
	if err == nil {
		result := response.(*kmsg.IncrementalAlterConfigsResponse).Resources[0]
		err = kerr.ErrorForCode(result.ErrorCode)
		if err != nil && result.ErrorMessage != nil {
			err = fmt.Errorf("%w %s%s", err, *result.ErrorMessage, configs.HintForTopic(values))
		}
	}
	if err != nil {
		return fmt.Errorf("minikafka: change the configs of %s: %w", topic, err)
	}
	return nil
}
