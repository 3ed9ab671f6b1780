package recordapi_test

import (
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/internal/testkit/requests"
)

// The roles with which the brokers begin. The outsider has no replica of orders, and coordinates transactions.
const (
	leader   = 0
	follower = 1
	outsider = 3
)

// cluster runs in virtual time. Its topic orders has two partitions on the brokers 0, 1 and 2.
type cluster struct {
	*minikafka.Cluster
	t        *testing.T
	clientID string
}

func inCluster(t *testing.T, test func(c cluster), options ...minikafka.Option) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, append([]minikafka.Option{
			minikafka.Brokers(4), minikafka.AcceptLoss(), minikafka.Logger(slog.New(slog.DiscardHandler)),
			minikafka.Topic("orders", 2, minikafka.Replicas(0, 0, 1, 2), minikafka.Replicas(1, 0, 1, 2)),
			minikafka.Config("replica.lag.time.max.ms", "60000"), minikafka.Config("transaction.state.log.num.partitions", "1"),
		}, options...)...)
		test(cluster{c, t, "test"})
	})
}

func (c cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// dial connects when the brokers have done all that takes no time.
func (c cluster) dial(broker int32) *rawclient.Conn {
	c.t.Helper()
	synctest.Wait()
	pipe, err := c.DialContext(c.t.Context(), "tcp", c.Broker(broker).Addr())
	c.must(err)
	c.t.Cleanup(func() { _ = pipe.Close() })
	conn := rawclient.New(pipe, c.clientID)
	conn.SetTimeout(2 * time.Second)
	return conn
}

// succeed sends a request that prepares a test.
func (c cluster) succeed(broker int32, q kmsg.Request) kmsg.Response {
	c.t.Helper()
	response, err := c.dial(broker).Request(q)
	c.must(err)
	whole, entries, err := requests.Codes(response)
	c.must(err)
	for _, code := range append(whole, entries...) {
		c.must(errorcode.Err(code))
	}
	return response
}

// check sends a request, takes one step every 100 ms while it waits, and compares the response with want.
// A response that has taken time ends with a text such as "after 100ms".
func (c cluster) check(rule string, broker int32, q kmsg.Request, want string, steps ...func()) {
	c.t.Helper()
	conn, begun := c.dial(broker), time.Now()
	outcome := make(chan string, 1)
	go func() {
		text := describe(conn.Request(q))
		if took := time.Since(begun).Round(100 * time.Millisecond); took > 0 {
			text += fmt.Sprint(" after ", took)
		}
		outcome <- text
	}()
	for _, step := range steps {
		time.Sleep(100 * time.Millisecond)
		step()
	}
	if got := <-outcome; got != want {
		c.t.Errorf("%s:\n got %s\nwant %s", rule, got, want)
	}
}

// store appends one batch to a partition of orders, with acks=1.
func (c cluster) store(partition int32, values ...string) {
	c.t.Helper()
	c.succeed(leader, produce(1, to(partition, values...)))
}

func (c cluster) topicID(name string) [16]byte {
	c.t.Helper()
	q := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: &name}}}
	return c.succeed(leader, q).(*kmsg.MetadataResponse).Topics[0].TopicID
}

func version[Q kmsg.Request](v int16, q Q) Q {
	q.SetVersion(v)
	return q
}

// transaction is a transactional producer in its first epoch.
type transaction struct {
	c        cluster
	id       string
	producer int64
}

// begin starts a producer, and adds partitions of orders to its transaction.
func (c cluster) begin(id string, partitions ...int32) transaction {
	c.t.Helper()
	c.MoveTransactionCoordinator(id, outsider)
	q := &kmsg.InitProducerIDRequest{Version: 2, TransactionalID: &id, TransactionTimeoutMillis: 60_000}
	x := transaction{c, id, c.succeed(outsider, q).(*kmsg.InitProducerIDResponse).ProducerID}
	c.succeed(outsider, &kmsg.AddPartitionsToTxnRequest{
		Version: 3, TransactionalID: id, ProducerID: x.producer,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "orders", Partitions: partitions}},
	})
	return x
}

// to returns a batch whose record has the transactional id as its value.
func (x transaction) to(partition, sequence int32) produced {
	return batchTo(partition, rawclient.NewBatch(x.id).From(x.producer, 0, sequence).InTransaction())
}

func (x transaction) produce(partitions ...produced) *kmsg.ProduceRequest {
	q := produce(-1, partitions...)
	q.TransactionID = &x.id
	return q
}

func (x transaction) end(commit bool) {
	x.c.t.Helper()
	x.c.succeed(outsider, &kmsg.EndTxnRequest{Version: 3, TransactionalID: x.id, ProducerID: x.producer, Commit: commit})
}
