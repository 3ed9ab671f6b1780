package control

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
)

const emptyHelp = `Delete all records of topics. The topics keep their configs and partitions, offsets continue from where they were, and
consumers may keep running.`

// emptyTopics deletes all records of topics. If one of them is unknown or internal, it deletes none.
func (e *Executor) emptyTopics(req Request) (string, any, error) {
	if err := e.know(req.Args); err != nil {
		return "", nil, err
	}
	for _, topic := range req.Args {
		if broker.InternalTopic(topic) {
			return "", nil, badRequest("%s is an internal topic: to remove a group's offsets, use minikafka groups delete", topic)
		}
	}
	for _, topic := range req.Args {
		if err := e.empty(req.Context(), topic); err != nil {
			return "", nil, fmt.Errorf("empty %s: %w", topic, err)
		}
	}
	return "emptied " + strings.Join(req.Args, ", "), topicsResult{req.Verb, req.Args}, nil
}

// empty deletes a topic's records. Kafka refuses that for a topic that is only compacted, so this one also has the
// policy delete for a moment.
func (e *Executor) empty(ctx context.Context, topic string) (err error) {
	partitions, err := e.partitions(topic)
	if err != nil {
		return err
	}
	configs, _ := e.stage.TopicConfigs(topic) // the user of a proxy may lack the right
	compacted := configs[cleanupPolicy] == "compact"
	if compacted {
		ctx = context.WithoutCancel(ctx) // the policy must be restored
		if err := e.setPolicy(ctx, topic, "compact,delete"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, e.setPolicy(ctx, topic, "compact")) }()
	}
	code := func(r *kmsg.DeleteRecordsResponse) int16 {
		code := r.Topics[0].Partitions[0].ErrorCode
		if compacted && code == kerr.PolicyViolation.Code {
			return kerr.LeaderNotAvailable.Code // ask again: the leader does not know the new policy yet
		}
		return code
	}
	timeoutMs := int32(e.stage.Patience.Milliseconds())
	for partition := range int32(partitions) {
		q := &kmsg.DeleteRecordsRequest{Version: 2, TimeoutMillis: timeoutMs, Topics: []kmsg.DeleteRecordsRequestTopic{{
			Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: partition, Offset: -1}}, // the high watermark
		}}}
		if _, err := ask(ctx, e.cluster, e.leaderOf(ctx, topic, partition), q, code); err != nil {
			return fmt.Errorf("partition %d: %w", partition, err)
		}
	}
	return nil
}

func (e *Executor) setPolicy(ctx context.Context, topic, policy string) error {
	q := &kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: cleanupPolicy, Op: kmsg.IncrementalAlterConfigOpSet, Value: &policy}},
	}}}
	_, err := ask(ctx, e.cluster, e.leaderOf(ctx, topic, 0), q, func(r *kmsg.IncrementalAlterConfigsResponse) int16 {
		return r.Resources[0].ErrorCode
	})
	if err != nil {
		return fmt.Errorf("set %s=%s: %w", cleanupPolicy, policy, err)
	}
	return nil
}
