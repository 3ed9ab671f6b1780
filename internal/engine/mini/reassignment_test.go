package mini_test

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
)

// With Kafka's timings, even the reassignment of an empty partition lasts long enough to be listed.
func TestReassignmentCanBeListed(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *minikafka.Cluster) {
		conn := dialWire(t, c, c.Broker(0))
		_, err := conn.Request(&kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: 10_000, Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{
			Topic: "moved", Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: []int32{1, 2}}},
		}}})
		if err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		response, err := conn.Request(&kmsg.ListPartitionReassignmentsRequest{TimeoutMillis: 10_000})
		if err != nil {
			t.Fatal(err)
		}
		listed := response.(*kmsg.ListPartitionReassignmentsResponse).Topics
		if len(listed) != 1 || !slices.Equal(listed[0].Partitions[0].AddingReplicas, []int32{2}) {
			t.Errorf("listed %+v", listed)
		}
		c.WaitISR("moved", 0, 1, 2)
	}, minikafka.KafkaTimings(), minikafka.Topic("moved", 1, minikafka.Replicas(0, 0, 1)))
}
