package mini_test

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// meddleWithCompaction is [meddle] with a compacted topic, which is synced after each batch.
func meddleWithCompaction(t *testing.T, test func(m meddler)) {
	meddle(t, test, minikafka.Config("log.cleanup.policy", "compact"), minikafka.Config("log.roll.ms", "50"),
		minikafka.Config("log.cleaner.backoff.ms", "50"), minikafka.Config("log.cleaner.min.cleanable.ratio", "0"),
		minikafka.Config("log.flush.interval.messages", "1"))
}

// keyedOrder returns a request with the first batch of an idempotent producer.
func keyedOrder(producer int64, key string, values ...string) *kmsg.ProduceRequest {
	batch := rawclient.NewBatch(values...).At(time.Now().UnixMilli()).From(producer, 0, 0)
	for i := range values {
		batch.Records[i].Key = []byte(key)
	}
	q := orderOf(-1, "")
	q.Topics[0].Partitions[0].Records = batch.Bytes()
	return q
}

// compactAway writes to another key until the cleaner of broker 0 has removed some values.
func (m meddler) compactAway(values ...string) {
	remains := func(r minikafka.Record) bool { return slices.Contains(values, string(r.Value)) }
	m.Wait("compaction", func() bool {
		time.Sleep(100 * time.Millisecond)
		m.Produce("orders", 0, minikafka.Record{Key: []byte("clock"), Value: []byte("new")})
		return !slices.ContainsFunc(m.Broker(0).Records("orders", 0), remains)
	})
}

// loseSuccessors lets broker 0 compact the values of some keys away, in favour of new ones that an
// unclean election then loses. Broker 0 leads again afterwards.
func (m meddler) loseSuccessors(keys ...string) {
	m.Broker(1).Shutdown()
	for _, key := range keys {
		m.Produce("orders", 0, minikafka.Record{Key: []byte(key), Value: []byte("new")})
	}
	m.compactAway("old", "in flight")
	m.Broker(0).Shutdown()
	m.Broker(1).Restart()
	m.Elect("orders", 0, true)
	m.Broker(0).Restart()
	m.WaitISR("orders", 0)
	m.MoveLeader("orders", 0, 0)
}

// lostBesidesNew checks the values that the audit calls lost, apart from those of loseSuccessors.
func (m meddler) lostBesidesNew(want ...string) {
	m.t.Helper()
	var got []string
	report := m.Audit()
	for _, f := range report.Findings {
		for _, r := range f.All {
			if f.Kind == audit.Lost && r.Value != "new" {
				got = append(got, r.Value)
			}
		}
	}
	if !slices.Equal(got, want) {
		m.t.Errorf("the lost values are %q, want %q:\n%v", got, want, report)
	}
}

// Apache Kafka 4.4.0 also keeps the offset to which a follower truncates as its log end, and does
// not fetch the compacted records before it again.
func TestTruncationIntoACompactedGap(t *testing.T) {
	meddleWithCompaction(t, func(m meddler) {
		m.Produce("orders", 0, minikafka.Record{Key: []byte("k"), Value: []byte("old")})
		m.loseSuccessors("k")
		if end := m.Partition("orders", 0).Log(0).LogEnd; end != 1 || len(m.Records("orders")) > 0 {
			m.t.Errorf("the log ends at %d and has %v, want 1 and no records", end, m.Records("orders"))
		}
		m.lostBesidesNew("old")
	})
}

func TestCompactedValueThatOnlyARetryAcknowledged(t *testing.T) {
	meddleWithCompaction(t, func(m meddler) {
		q := keyedOrder(m.producer, "k", "old")
		m.Fault(faults.Fault{APIs: []string{"Produce"}, Error: "REQUEST_TIMED_OUT", Effect: faults.ErrorAfterWork})
		if _, err := m.request(0, q); err == nil {
			m.t.Fatal("the first attempt has succeeded")
		}
		m.succeed(0, q)
		m.loseSuccessors("k")
		m.lostBesidesNew("old")
	})
}

// crashWhileWriting crashes broker 0 between the write of a batch and its sync, so that the audit is not told the offset.
// Broker 1 is shut down before.
func (m meddler) crashWhileWriting(q *kmsg.ProduceRequest) {
	m.Broker(1).Shutdown()
	m.Broker(0).Disk(minikafka.Disk{SlowSyncs: time.Second})
	pipe, err := m.DialContext(m.t.Context(), "tcp", m.Broker(0).Addr())
	m.must(nil, err)
	conn := rawclient.New(pipe, "meddler")
	defer conn.Close()
	var request sync.WaitGroup
	request.Go(func() { _, _ = conn.Request(q) })
	time.Sleep(100 * time.Millisecond)
	m.Broker(0).Crash()
	request.Wait()
	m.Broker(0).Disk(minikafka.Disk{})
}

// restartWith restarts both replicas after crashWhileWriting, and checks that the log has a value.
func (m meddler) restartWith(value string) {
	m.t.Helper()
	m.Broker(0).Restart()
	m.Broker(1).Restart()
	m.WaitHealthy()
	if got := minikafka.Strings(m.Records("orders")); !slices.Contains(got, value) {
		m.t.Fatalf("the records are %q", got)
	}
}

func TestCompactedValueWhoseOffsetOnlyARetryGot(t *testing.T) {
	meddleWithCompaction(t, func(m meddler) {
		q := keyedOrder(m.producer, "k", "in flight")
		m.crashWhileWriting(q)
		m.restartWith("in flight")
		m.succeed(0, q)
		m.loseSuccessors("k")
		m.lostBesidesNew("in flight")
	})
}

// The unknown batch cannot have been a tombstone for the value, because that would still be in the log.
func TestCompactedValueBeforeAnUnknownBatch(t *testing.T) {
	meddleWithCompaction(t, func(m meddler) {
		m.Produce("orders", 0, minikafka.Record{Key: []byte("k"), Value: []byte("old")})
		m.crashWhileWriting(keyedOrder(m.producer, "other", "in flight"))
		m.restartWith("in flight")
		m.loseSuccessors("k", "other")
		m.lostBesidesNew("old")
	})
}

// The acknowledged copy of a batch is lost, but the first one returns, and is then compacted.
func TestCompactedCopyOfALostBatch(t *testing.T) {
	meddleWithCompaction(t, func(m meddler) {
		q := keyedOrder(m.producer, "k", "old", "last")
		m.crashWhileWriting(q)
		m.Broker(1).Restart()
		m.Elect("orders", 0, true)
		m.succeed(1, q)
		m.Broker(1).Shutdown()
		m.Broker(0).Restart()
		m.Elect("orders", 0, true)
		m.compactAway("old")
		if got := minikafka.Strings(m.Records("orders")); !slices.Contains(got, "last") {
			m.t.Fatalf("the records are %q", got)
		}
		m.lostBesidesNew()
	})
}
