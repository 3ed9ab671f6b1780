package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/cluster"
)

const cleanupPolicy = "cleanup.policy"

// EmptyTopic deletes a topic's records. Kafka refuses that for a topic that is only compacted, so this one also has the
// policy delete for a moment.
func EmptyTopic(ctx context.Context, c cluster.Cluster, topic string) (err error) {
	partitions, err := settledPartitions(ctx, c, topic)
	if err != nil {
		return err
	}
	stage := Of(c)
	configs, _ := stage.TopicConfigs(topic) // the user of a proxy may lack the right
	compacted := configs[cleanupPolicy] == "compact"
	if compacted {
		ctx = context.WithoutCancel(ctx) // the policy must be restored
		if err := setPolicy(ctx, c, topic, "compact,delete"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, setPolicy(ctx, c, topic, "compact")) }()
	}
	timeoutMs := int32(stage.Patience.Milliseconds())
	for partition := range int32(partitions) {
		q := &kmsg.DeleteRecordsRequest{Version: 2, TimeoutMillis: timeoutMs, Topics: []kmsg.DeleteRecordsRequestTopic{{
			Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: partition, Offset: -1}}, // the high watermark
		}}}
		if err := deleteRecords(ctx, c, FindLeader(ctx, c, topic, partition), q, compacted); err != nil {
			return fmt.Errorf("partition %d: %w", partition, err)
		}
	}
	return nil
}

// deleteRecords sends q to the leader. If the topic has a new policy, the leader may not know that yet.
func deleteRecords(ctx context.Context, c cluster.Cluster, leader func() (cluster.Node, error), q kmsg.Request, hasNewPolicy bool) (err error) {
	timeout := c.Wait("the leader to allow the deletion", func() bool {
		_, err = Ask[*kmsg.DeleteRecordsResponse](ctx, c, leader, q)
		return !hasNewPolicy || !errors.Is(err, kerr.PolicyViolation)
	})
	return cmp.Or(err, timeout)
}

func setPolicy(ctx context.Context, c cluster.Cluster, topic, policy string) error {
	q := &kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: cleanupPolicy, Op: kmsg.IncrementalAlterConfigOpSet, Value: &policy}},
	}}}
	if _, err := Ask[*kmsg.IncrementalAlterConfigsResponse](ctx, c, FindLeader(ctx, c, topic, 0), q); err != nil {
		return fmt.Errorf("set %s=%s: %w", cleanupPolicy, policy, err)
	}
	return nil
}

// settledPartitions counts a topic's partitions, and waits until the records that have just been sent are below their high watermarks.
func settledPartitions(ctx context.Context, c cluster.Cluster, topic string) (int, error) {
	stage := Of(c)
	if err := stage.FinishReplication(topic); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, stage.Patience)
	defer cancel()
	partitions, err := stage.PartitionCount(ctx, topic)
	if err != nil {
		return 0, err
	}
	for partition := range int32(partitions) {
		if err := awaitHighWatermark(ctx, stage, topic, partition); err != nil {
			return 0, err
		}
	}
	return partitions, nil
}

// awaitHighWatermark waits until Kafka's rules allow deleting all records that a partition has now.
func awaitHighWatermark(ctx context.Context, stage *Stage, topic string, partition int32) error {
	end := int64(math.MaxInt64)
	what := fmt.Sprintf("the replication of partition %d", partition)
	err := stage.watchUnlessFinal(ctx, what, stage.unlessOutside(byChanges), func() error {
		l, err := stage.LeaderLog(ctx, topic, partition)
		if err != nil {
			return err
		}
		end = min(end, l.End) // Later records do not count, and another leader may have fewer.
		if l.HighWatermark < end {
			return fmt.Errorf("the records from offset %d on are above the high watermark, and cannot be deleted: "+
				"bring back the partition's brokers, and end the faults that hold back its replication", l.HighWatermark)
		}
		return nil
	})
	return stage.WithState(err)
}
