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
	r.startPlain()
	r.measure("move the leader, and produce", func() {
		for i := range int32(r.batches) {
			r.c.MoveLeader(topic, 0, (i+1)%3)
			r.c.Produce(topic, 0, minikafka.Values("a book")...)
		}
	})
}

func manyTopics(r *run) {
	r.startPlain()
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
	r.startPlain(minikafka.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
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

// sharedCluster measures the checks of 40 tests on a new cluster, and of 40 more after many others. Each test has a topic,
// a producer and a committed offset of its own.
func sharedCluster(r *run) {
	r.startPlain()
	cl := r.client()
	defer cl.Close()
	var tests int64
	body := func() (name string) {
		tests++
		name = fmt.Sprint("orders.", tests)
		r.c.CreateTopic(name, 1)
		r.produceOne(r.c.WaitLeader(name, 0), name, tests)
		response, err := offsetCommit("readers-of-"+name, name, 1).RequestWith(r.t.Context(), cl)
		check(err)
		checkCode(response.Topics[0].Partitions[0].ErrorCode)
		return name
	}
	for _, phase := range []struct {
		name    string
		earlier int
	}{{"checks of the first tests", 1}, {"checks of the last tests", r.batches}} {
		all := &quietTest{TB: r.t} // One check for all of them saves time.
		minikafka.Use(all, r.c.Unchecked(), minikafka.RequireNoLoss())
		for range phase.earlier {
			body()
		}
		all.end()
		r.measure(phase.name, func() {
			for range 40 {
				test := &quietTest{TB: r.t}
				c := minikafka.Use(test, r.c.Unchecked(), minikafka.RequireNoLoss())
				r.exclude(func() { c.Sent(body(), "a book", nil) })
				test.end()
			}
		})
	}
}

// startPlain starts three brokers with their default timers.
func (r *run) startPlain(options ...minikafka.Option) {
	r.c = minikafka.Start(r.t, append(options,
		minikafka.Brokers(3), minikafka.Topic(topic, 1), minikafka.WaitTimeout(waitLimit), minikafka.LogLevel(slog.LevelError))...)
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
