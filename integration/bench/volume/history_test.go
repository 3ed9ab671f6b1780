package volume

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// The scenarios of this file repeat a small step, whose cost must not grow with the steps before it.

func starts(r *run) {
	options := []minikafka.Option{
		minikafka.Brokers(3), minikafka.DataDir(r.t.TempDir()), minikafka.Topic(topic, 60), minikafka.LogLevel(slog.LevelError),
	}
	r.measure("start a data directory", func() {
		for range r.batches {
			minikafka.Start(r.t, options...).Close()
		}
	})
}

func leaderChanges(r *run) {
	r.start(1, []int32{0, 1, 2})
	r.measure("move the leader, and produce", func() {
		for i := range int32(r.batches) {
			r.c.MoveLeader(topic, 0, (i+1)%3)
			r.c.Produce(topic, 0, minikafka.Values("a book")...)
		}
	})
}

func manyTopics(r *run) {
	r.start(1, []int32{0})
	r.measure("create topics", func() {
		for i := range r.batches {
			r.c.CreateTopic(fmt.Sprint("orders.", i), 1)
		}
	})
	r.measure("delete topics", func() {
		for i := range r.batches {
			r.c.DeleteTopic(fmt.Sprint("orders.", i))
		}
	})
}

func manyACLs(r *run) {
	r.start(1, []int32{0}, minikafka.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		minikafka.Config("allow.everyone.if.no.acl.found", "true"))
	conn := r.dialLeader()
	r.measure("create ACLs", func() {
		for i := range r.batches {
			q := &kmsg.CreateACLsRequest{Version: 2, Creations: []kmsg.CreateACLsRequestCreation{{
				ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: fmt.Sprint("orders.", i), ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
				Principal: "User:alice", Host: "*", Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow,
			}}}
			checkCode(ask(conn, q).(*kmsg.CreateACLsResponse).Results[0].ErrorCode)
		}
	})
	r.measure("delete ACLs", func() {
		for i := range r.batches {
			q := &kmsg.DeleteACLsRequest{Version: 2, Filters: []kmsg.DeleteACLsRequestFilter{{
				ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: new(fmt.Sprint("orders.", i)), ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
				Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
			}}}
			if result := ask(conn, q).(*kmsg.DeleteACLsResponse).Results[0]; len(result.MatchingACLs) != 1 {
				r.t.Fatalf("got %+v, want one deleted ACL", result)
			}
		}
	})
}

// sharedCluster runs tests that each have a topic, a producer and a committed offset of their own.
func sharedCluster(r *run) {
	r.start(1, []int32{0})
	cl := r.client()
	defer cl.Close()
	r.measure("tests with Sent and RequireNoLoss", func() {
		for i := range r.batches {
			name := fmt.Sprint("orders.", i)
			test := &quietTest{TB: r.t}
			c := minikafka.Use(test, r.c.Unchecked(), minikafka.RequireNoLoss())
			c.CreateTopic(name, 1)
			r.produceOne(c.WaitLeader(name, 0), name, int64(i))
			c.Sent(name, "a book", nil)
			response, err := offsetCommit("readers-of-"+name, name, 1).RequestWith(r.t.Context(), cl)
			check(err)
			checkCode(response.Topics[0].Partitions[0].ErrorCode)
			test.end()
		}
	})
}

// quietTest is a test without a line in the output.
type quietTest struct {
	testing.TB
	cleanups []func()
}

func (t *quietTest) Cleanup(f func()) { t.cleanups = append(t.cleanups, f) }

func (t *quietTest) end() {
	for _, f := range slices.Backward(t.cleanups) {
		f()
	}
}

// produceOne sends a record over a new connection.
func (r *run) produceOne(leader *minikafka.Node, name string, producerID int64) {
	conn := r.dial(leader)
	defer conn.Close()
	batch := rawclient.NewBatch()
	batch.Records = []rawclient.Record{{Key: []byte("a book"), Timestamp: time.Now().UnixMilli()}}
	parts := []kmsg.ProduceRequestTopicPartition{{Records: batch.From(producerID, 0, 0).Encode(nil)}}
	q := &kmsg.ProduceRequest{
		Version: 9, Acks: -1, TimeoutMillis: int32(waitLimit.Milliseconds()), Topics: []kmsg.ProduceRequestTopic{{Topic: name, Partitions: parts}},
	}
	checkCode(ask(conn, q).(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode)
}
