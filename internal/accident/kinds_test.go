package accident_test

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// The tests of this file also run on Apache Kafka, with MINIKAFKA_ENGINE=kafka.

func start(t *testing.T, opts ...minikafka.Option) *minikafka.Cluster {
	t.Helper()
	return minikafka.Start(t, append(opts, minikafka.Brokers(3), minikafka.Topic("orders", 1), minikafka.Config("min.insync.replicas", "2"),
		minikafka.Config("offsets.topic.num.partitions", "3"), minikafka.Config("transaction.state.log.num.partitions", "3"))...)
}

func client(t *testing.T, c *minikafka.Cluster, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	const backoff = 50 * time.Millisecond
	cl, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"), kgo.MetadataMinAge(backoff), kgo.RequestRetries(10000),
		kgo.RetryTimeout(3 * time.Minute), kgo.RetryBackoffFn(func(int) time.Duration { return backoff }),
	}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	return cl
}

func deadline(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func wantRecords(t *testing.T, c *minikafka.Cluster, topic string, want ...string) {
	t.Helper()
	if got := cluster.Strings(c.Records(topic)); !slices.Equal(got, want) {
		t.Errorf("the records are %q, want %q\n%v", got, want, c.Audit())
	}
}

// TestKinds lets each accident meet a careful client, and then a careless one.
func TestKinds(t *testing.T) {
	t.Parallel()
	plain, once := kgo.DisableIdempotentWrite(), kgo.RecordRetries(0)
	careless := map[accident.Kind]struct {
		client  []kgo.Opt
		fails   bool
		finding audit.Kind // "" if the record may or may not be stored
		copies  int
	}{
		accident.CrashBeforeWrite:       {[]kgo.Opt{plain, once}, true, audit.Abandoned, 0},
		accident.CrashBeforeReplication: {[]kgo.Opt{plain, kgo.RequiredAcks(kgo.LeaderAck())}, false, audit.Lost, 0},
		accident.CrashBeforeAnswer:      {[]kgo.Opt{plain}, false, audit.Duplicated, 2},
		accident.NoLeader:               {[]kgo.Opt{plain, kgo.RecordRetries(3)}, true, audit.Abandoned, 0},
		accident.LeaderMoves:            {[]kgo.Opt{plain, once}, true, audit.Abandoned, 0},
		accident.TooFewReplicas:         {[]kgo.Opt{plain, kgo.RecordRetries(3)}, true, audit.Abandoned, 0},
		accident.Pause:                  {[]kgo.Opt{plain, once, kgo.ProduceRequestTimeout(time.Second / 10), kgo.RequestTimeoutOverhead(2 * time.Second)}, true, "", 0},
		accident.UncleanElection:        {nil, false, audit.Lost, 0}, // its topic is careless
		accident.AllBrokersDown:         {[]kgo.Opt{plain, once}, true, audit.Abandoned, 0},
	}
	c := start(t)
	c.Accept("lost")
	for _, definition := range accident.Definitions {
		if slices.Contains([]accident.Kind{accident.WriteRefused, accident.PowerCut, accident.SilentConnection, accident.UnnoticedCrash}, definition.Kind) {
			continue // these have tests of their own
		}
		t.Run(string(definition.Kind), func(t *testing.T) {
			c, safe, risky := c.For(t), "careful-"+string(definition.Kind), "careless-"+string(definition.Kind)
			c.WaitHealthy()
			unclean := strconv.FormatBool(definition.Kind == accident.UncleanElection)
			c.CreateTopic(safe, 1)
			c.CreateTopic(risky, 1, minikafka.TopicConfig("unclean.leader.election.enable", unclean))
			a := c.Accident(definition.Kind, safe, 0, minikafka.Nth(2), minikafka.Outage(200*time.Millisecond))
			careful := client(t, c, kgo.DefaultProduceTopic(safe))
			for _, value := range []string{"a", "b", "c"} {
				if err := careful.ProduceSync(deadline(t), kgo.StringRecord(value)).FirstErr(); err != nil {
					t.Fatal(err)
				}
				if a.Happened() == (value == "a") {
					t.Fatalf("after %s, Happened is %v", value, a.Happened())
				}
			}
			a.Wait()
			wantRecords(t, c, safe, "a", "b", "c")
			if r := c.Audit().Only(safe); len(r.Findings) > 0 {
				t.Errorf("the careful client: %v", r)
			}

			c.WaitHealthy()
			want := careless[definition.Kind]
			a = c.Accident(definition.Kind, risky, 0, minikafka.Outage(time.Hour))
			producer := client(t, c, want.client...)
			err := producer.ProduceSync(deadline(t), &kgo.Record{Topic: risky, Value: []byte(risky)}).FirstErr()
			if (err != nil) != want.fails || !a.Happened() {
				t.Errorf("the careless client got the error %v; Happened is %v", err, a.Happened())
			}
			producer.Close()
			a.End()
			if r, got := c.Audit().Only(risky), c.Records(risky); want.finding != "" && (r.Count(want.finding) != 1 || len(got) != want.copies) {
				t.Errorf("%d copies, want %d and one record %s: %v", len(got), want.copies, want.finding, r)
			}
			c.WaitISR(risky, 0, 0, 1, 2)
		})
	}
}

func TestWriteRefused(t *testing.T) {
	t.Parallel()
	c := start(t, minikafka.Topic("others", 1))
	producer := client(t, c, kgo.ManualFlushing())
	a := c.Accident(minikafka.WriteRefused, "orders", minikafka.AnyPartition, minikafka.Nth(2))
	for _, value := range []string{"a", "b", "c"} {
		var order, other kgo.FirstErrPromise
		producer.Produce(deadline(t), &kgo.Record{Topic: "orders", Value: []byte(value)}, order.Promise())
		producer.Produce(deadline(t), &kgo.Record{Topic: "others", Value: []byte(value)}, other.Promise())
		if err := errors.Join(producer.Flush(deadline(t)), other.Err()); err != nil {
			t.Fatal(err)
		}
		if err := order.Err(); errors.Is(err, kerr.InvalidRecord) != (value == "b") {
			t.Errorf("%s has got the error %v", value, err)
		}
	}
	a.Wait()
	wantRecords(t, c, "orders", "a", "c")
	wantRecords(t, c, "others", "a", "b", "c")
	if r := c.Audit(); r.Count(audit.Abandoned) != 1 {
		t.Errorf("want one abandoned record: %v", r)
	}
}

func TestPowerCut(t *testing.T) {
	t.Parallel()
	c := start(t, minikafka.Topic("lone", 1, minikafka.Replicas(0, 1), minikafka.TopicConfig("min.insync.replicas", "1")))
	c.Accept("lost")
	for topic, want := range map[string][]string{"orders": {"a"}, "lone": nil} {
		c.WaitHealthy()
		a := c.Accident(minikafka.PowerCut, topic, 0)
		if err := client(t, c).ProduceSync(deadline(t), &kgo.Record{Topic: topic, Value: []byte("a")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		a.Wait()
		wantRecords(t, c, topic, want...)
		if r := c.Audit().Only(topic); r.Count(audit.Lost) != int64(1-len(want)) {
			t.Errorf("%s: %v", topic, r)
		}
	}
}

func TestSilentConnection(t *testing.T) {
	virtual(t, func(t *testing.T, c *minikafka.Cluster) {
		send := func(value string, timeout time.Duration) time.Duration {
			producer := client(t, c, kgo.Dialer(c.DialContext), kgo.ProduceRequestTimeout(timeout/2), kgo.RequestTimeoutOverhead(timeout/2))
			defer producer.Close()
			begin := time.Now()
			if err := producer.ProduceSync(t.Context(), kgo.StringRecord(value)).FirstErr(); err != nil {
				t.Error(err)
			}
			return time.Since(begin)
		}
		a := c.Accident(minikafka.SilentConnection, "orders", 0)
		begin := time.Now()
		send("a", 10*time.Second)
		a.Wait()
		if took := time.Since(begin); took < 10*time.Second || took > 15*time.Second {
			t.Errorf("with a request timeout of 10 s, the accident took %v", took)
		}

		a = c.Accident(minikafka.SilentConnection, "orders", 0)
		patient := make(chan time.Duration)
		go func() { patient <- send("c", 10*time.Minute) }()
		c.Wait("the accident", a.Happened)
		if took := send("b", time.Minute); took > time.Second {
			t.Errorf("another connection has waited for %v", took)
		}
		if took := <-patient; took < 2*time.Minute || took > 3*time.Minute {
			t.Errorf("a client that keeps the connection has waited for %v, want the outage", took)
		}
		a.Wait()
		wantRecords(t, c, "orders", "a", "b", "c")
		if r, p := c.Audit(), c.Partition("orders", 0); len(r.Findings) > 0 || p.LeaderEpoch != 0 {
			t.Errorf("the leader epoch is %d: %v", p.LeaderEpoch, r)
		}
	}, minikafka.KafkaTimings())
}

// TestCoordinators commits an offset and a transaction through each accident.
func TestCoordinators(t *testing.T) {
	t.Parallel()
	for _, definition := range accident.Definitions {
		if definition.OfRecords() {
			continue
		}
		t.Run(string(definition.Kind), func(t *testing.T) {
			t.Parallel()
			c, outage := start(t), minikafka.Outage(100*time.Millisecond)
			before := c.Coordinator("readers")
			a := c.GroupAccident(definition.Kind, "readers", outage)
			admin := kadm.NewClient(client(t, c))
			var offsets kadm.Offsets
			offsets.AddOffset("orders", 0, 0, -1)
			c.Wait("another group's commit", func() bool { return admin.CommitAllOffsets(deadline(t), "others", offsets) == nil })
			if a.Happened() {
				t.Error("another group has caused the accident")
			}
			c.Wait("the commit", func() bool { return admin.CommitAllOffsets(deadline(t), "readers", offsets) == nil })
			a.Wait()
			if now := c.Coordinator("readers"); definition.Outage == 0 && now == before {
				t.Errorf("%v still coordinates the group", now)
			}
			c.Wait("the committed offset", func() bool { return len(c.Group("readers").Offsets) == 1 })

			c.WaitHealthy()
			a = c.TransactionAccident(definition.Kind, "copy", outage)
			p := client(t, c, kgo.TransactionalID("copy"), kgo.TransactionTimeout(5*time.Minute))
			id, epoch, err := p.ProducerID(deadline(t))
			if err = errors.Join(err, p.BeginTransaction(), p.ProduceSync(deadline(t), kgo.StringRecord("a")).FirstErr()); err != nil {
				t.Fatal(err)
			}
			c.Wait("the transaction's end", func() bool { // EndTransaction gives up if a connection is refused
				q := kmsg.EndTxnRequest{TransactionalID: "copy", ProducerID: id, ProducerEpoch: epoch, Commit: true}
				resp, err := q.RequestWith(deadline(t), p)
				return err == nil && resp.ErrorCode == 0
			})
			a.Wait()
			c.Wait("the committed record", func() bool { return len(c.Records("orders")) == 1 })
		})
	}
}

func TestMove(t *testing.T) {
	t.Parallel()
	c := start(t, minikafka.Topic("pair", 1, minikafka.Replicas(0, 0, 1)))
	c.Produce("pair", 0, cluster.Values("a")...)
	for _, id := range []int32{1, 2, 2, 0} { // broker 2 has no replica at first
		c.MoveLeader("pair", 0, id)
		c.MoveCoordinator("readers", id)
		c.MoveTransactionCoordinator("copy", id)
		for i, n := range []*minikafka.Node{c.WaitLeader("pair", 0), c.Coordinator("readers"), c.TransactionCoordinator("copy")} {
			if n.ID() != id {
				t.Errorf("role %d is on %v, want broker %d", i, n, id)
			}
		}
		c.Wait("the record on two replicas", func() bool { return len(c.Records("pair")) == 1 && len(c.Partition("pair", 0).Replicas) == 2 })
	}
}
