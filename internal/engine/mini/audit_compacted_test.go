package mini_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/franz"
	"github.com/minikafka/minikafka/server/audit"
)

// prices is a compacted topic, whose tombstones and markers stay for five seconds.
type prices struct {
	*minikafka.Cluster
	t      *testing.T
	writer *kgo.Client
}

func withPrices(t *testing.T, f func(c prices)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Config("log.cleaner.backoff.ms", "100"),
			minikafka.Config("transaction.state.log.num.partitions", "1"),
			minikafka.Topic("prices", 1, minikafka.Replicas(0, 0, 1, 2), minikafka.TopicConfig("cleanup.policy", "compact"),
				minikafka.TopicConfig("segment.ms", "100"), minikafka.TopicConfig("min.cleanable.dirty.ratio", "0"),
				minikafka.TopicConfig("delete.retention.ms", "5000")))
		c.MoveTransactionCoordinator("writer", 0)
		writer, err := kgo.NewClient(kgo.SeedBrokers(c.Broker(0).Addr()), kgo.Dialer(c.DialContext), kgo.TransactionalID("writer"))
		if err != nil {
			t.Fatal(err)
		}
		defer writer.Close()
		f(prices{c, t, writer})
	})
}

// tick replaces the value of another key once a second, so that the cleaner has work.
func (c prices) tick(seconds int) {
	for i := range seconds {
		time.Sleep(time.Second)
		c.Produce("prices", 0, minikafka.Record{Key: []byte("clock"), Value: fmt.Append(nil, i)})
	}
}

func (c prices) begin(value string) {
	c.t.Helper()
	err := c.writer.BeginTransaction()
	if err == nil {
		err = c.writer.ProduceSync(c.t.Context(), &kgo.Record{Topic: "prices", Key: []byte("pen"), Value: []byte(value)}).FirstErr()
	}
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c prices) end(how kgo.TransactionEndTry) {
	c.t.Helper()
	franz.AwaitPartitions(c.t, c.writer, "prices")
	if err := c.writer.EndTransaction(c.t.Context(), how); err != nil {
		c.t.Fatal(err)
	}
}

// returns lets broker 2 return, and lead.
func (c prices) returns() {
	c.Broker(2).Restart()
	c.WaitHealthy()
	c.MoveLeader("prices", 0, 2)
}

// noted fails unless the report has a note with this text, or none if it is empty. A broken promise fails the test anyway.
func (c prices) noted(text string) {
	c.t.Helper()
	r := c.Audit()
	says := func(note string) bool {
		return strings.Contains(note, text) && strings.Contains(note, "delete.retention.ms")
	}
	if slices.ContainsFunc(r.Limits, says) != (text != "") || len(r.Find(audit.BrokenPromise, audit.Lost, audit.Missing)) > 0 {
		c.t.Errorf("want a note %q and no loss:\n%v", text, r)
	}
}

// raft reads the first batch for an absent follower at once, long before it can send it.
func TestReturningFollowerCopiesTheLogAsItIsNow(t *testing.T) {
	withPrices(t, func(c prices) {
		c.tick(1)
		c.Broker(2).Shutdown()
		c.Produce("prices", 0, minikafka.Record{Key: []byte("pen"), Value: []byte("deleted")})
		c.Produce("prices", 0, minikafka.Record{Key: []byte("pen")})
		c.tick(20)
		c.returns()
		if got := minikafka.Strings(c.Records("prices")); slices.Contains(got, "deleted") {
			c.t.Errorf("broker 2 has copied a record that was compacted away: %q", got)
		}
	})
}

// What an administrator writes to an internal topic is compacted too, and is not lost by that.
func TestAuditOfAWriteToAnInternalTopic(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Config("offsets.topic.num.partitions", "1"), minikafka.Config("log.roll.ms", "100"))
		c.Coordinator("any")
		admin, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext), kgo.ClientID("__admin_client"))
		if err != nil {
			t.Fatal(err)
		}
		defer admin.Close()
		for range 3 {
			if err := admin.ProduceSync(t.Context(), &kgo.Record{Topic: "__consumer_offsets", Key: []byte("key")}).FirstErr(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		c.Wait("compaction", func() bool { return len(c.Records("__consumer_offsets")) < 3 })
		if r := c.Audit(); len(r.Findings) > 0 {
			t.Errorf("a false alarm:\n%v", r)
		}
	})
}

func TestAuditOfACopiedCompactedLog(t *testing.T) {
	withPrices(t, func(c prices) {
		c.Broker(2).Shutdown()
		c.Produce("prices", 0, minikafka.Record{Key: []byte("pen"), Value: []byte("2")}, minikafka.Record{Key: []byte("ink"), Value: []byte("3")})
		c.Produce("prices", 0, minikafka.Record{Key: []byte("pen")})
		c.begin("aborted")
		c.end(kgo.TryAbort)
		c.tick(10)
		c.ExpectCount("prices", 13)
		c.returns()
		c.noted("")
	})
}

func TestDeletedKeysReturnAsInKafka(t *testing.T) {
	withPrices(t, func(c prices) {
		c.Produce("prices", 0, minikafka.Record{Key: []byte("pen"), Value: []byte("deleted")})
		c.Broker(2).Shutdown()
		c.Produce("prices", 0, minikafka.Record{Key: []byte("pen")})
		c.tick(10)
		c.returns()
		if got := minikafka.Strings(c.Records("prices")); !slices.Contains(got, "deleted") {
			c.t.Errorf("the records are %q", got)
		}
		c.noted("broker 2 has keys that were deleted")
	})
}

func TestAbortedRecordsReturnAsInKafka(t *testing.T) {
	withPrices(t, func(c prices) {
		c.begin("aborted")
		c.Broker(2).Shutdown()
		c.end(kgo.TryAbort)
		c.tick(1)
		c.begin("committed")
		c.end(kgo.TryCommit)
		c.tick(10)
		c.Broker(2).Restart()
		c.WaitHealthy()
		c.noted("broker 2 has aborted records")
	})
}

func TestATransactionStaysOpenAsInKafka(t *testing.T) {
	withPrices(t, func(c prices) {
		c.begin("aborted")
		c.Broker(2).Shutdown()
		c.end(kgo.TryAbort)
		c.tick(10)
		c.Broker(2).Restart()
		c.WaitHealthy()
		c.noted("broker 2 has a transaction that stays open")
	})
}
