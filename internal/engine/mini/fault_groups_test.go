package mini_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/faults"
)

// A member joins its group despite lost answers and refused heartbeats. The coordinator waits for
// the member whose first answer was lost until its session ends.
func TestFaultsOfAMember(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *minikafka.Cluster) {
		c.Produce("orders", 0, minikafka.Values("one")...)
		joining := c.Fault(
			faults.Fault{APIs: []string{"JoinGroup"}, Group: "billing", Effect: faults.LoseAnswer},
			faults.Fault{APIs: []string{"SyncGroup"}, Group: "billing", Error: "REBALANCE_IN_PROGRESS"},
			faults.Fault{APIs: []string{"FindCoordinator"}, Group: "billing", Error: "COORDINATOR_NOT_AVAILABLE"},
		)
		beating := c.Fault(faults.Fault{APIs: []string{"Heartbeat"}, Group: "billing", Error: "UNKNOWN_MEMBER_ID"})
		cl := client(t, c, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.Balancers(kgo.RangeBalancer()),
			kgo.DisableAutoCommit()) // without the build tag synctests, commits could stop virtual time
		defer cl.Close()
		read := func() (records []*kgo.Record) {
			for len(records) == 0 {
				records = cl.PollFetches(t.Context()).Records() // errors are what faults look like from here
			}
			return records
		}
		read()
		joining.Wait(3)
		beating.Wait(1)
		c.Produce("orders", 0, minikafka.Values("two")...)
		for seen := ""; seen != "two"; { // it has joined again, from the start
			records := read()
			seen = string(records[len(records)-1].Value)
		}
	}, minikafka.WaitTimeout(5*time.Minute))
}

// The error of a partition in a fetch session is answered at once, even if the request does not
// name the partition and there are no records. The next answer has what the error replaced.
func TestFaultOfASessionOnTheWire(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Topic("orders", 2), minikafka.InMemory())
		w := dialWire(t, c, c.Broker(0))
		session := int32(0)
		fetch := func(epoch, maxWaitMs int32, offsets ...int64) *kmsg.FetchResponse {
			t.Helper()
			q := kmsg.NewPtrFetchRequest()
			q.Version, q.SessionID, q.SessionEpoch, q.MaxWaitMillis, q.MinBytes, q.MaxBytes = 12, session, epoch, maxWaitMs, 1, 1<<20
			topic := kmsg.NewFetchRequestTopic()
			topic.Topic = "orders"
			for i, o := range offsets {
				p := kmsg.NewFetchRequestTopicPartition()
				p.Partition, p.FetchOffset, p.PartitionMaxBytes = int32(i), o, 1<<20
				topic.Partitions = append(topic.Partitions, p)
			}
			if len(offsets) > 0 {
				q.Topics = append(q.Topics, topic)
			}
			resp, err := w.Request(q)
			if err != nil {
				t.Fatal(err)
			}
			return resp.(*kmsg.FetchResponse)
		}
		session = fetch(0, 0, 0, 0).SessionID
		c.Produce("orders", 1, minikafka.Values("v")...)
		c.Fault(faults.Fault{APIs: []string{"Fetch"}, Topic: "orders", Partitions: []int32{1}, Error: "KAFKA_STORAGE_ERROR"})
		begin := time.Now()
		r := fetch(1, 20_000, 0, 1) // from the end
		if took := time.Since(begin); took != 0 {
			t.Errorf("the error was told after %v", took)
		}
		if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 || r.Topics[0].Partitions[0].ErrorCode != 56 || r.Topics[0].Partitions[0].HighWatermark != -1 {
			t.Errorf("with the fault: %+v", r)
		}
		r = fetch(2, 0)
		if len(r.Topics) != 1 || r.Topics[0].Partitions[0].Partition != 1 || r.Topics[0].Partitions[0].HighWatermark != 1 {
			t.Errorf("after it: %+v", r)
		}
		c.Fault(faults.Fault{APIs: []string{"Fetch"}, Topic: "orders", Partitions: []int32{0}, Error: "KAFKA_STORAGE_ERROR"})
		if r = fetch(3, 0); len(r.Topics) != 1 || r.Topics[0].Partitions[0].ErrorCode != 56 {
			t.Errorf("a partition that the request does not name: %+v", r)
		}
	})
}
