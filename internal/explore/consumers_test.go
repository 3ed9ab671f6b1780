package explore_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/audit"
)

var orderIDs = []string{"order-0", "order-1"}

// books is a consumer that counts orders. Its zero value commits each record, and counts it on each delivery.
type books struct {
	idempotent bool
	options    []kgo.Opt
	// handle replaces the commit that follows each record. It may be nil.
	handle func(*testing.T, *kgo.Client, *kgo.Record)
	// input replaces the two batches in partition 0. It may be nil.
	input func(*testing.T, *minikafka.Cluster)
}

func (b books) test(t *testing.T, c *minikafka.Cluster) {
	if b.input == nil {
		b.input = inBatches
	}
	b.input(t, c)
	b.read(t, c)
}

// read fails the test unless the consumer counts each order once.
func (b books) read(t *testing.T, c *minikafka.Cluster) {
	client := producer(t, c, append([]kgo.Opt{kgo.ConsumerGroup("books"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit()}, b.options...)...)
	count := 0
	for seen := map[string]bool{}; len(seen) < len(orderIDs) && t.Context().Err() == nil; {
		for _, r := range client.PollFetches(t.Context()).Records() {
			if !b.idempotent || !seen[string(r.Value)] {
				count++
			}
			seen[string(r.Value)] = true
			if b.handle == nil {
				_ = client.CommitRecords(t.Context(), r) // The next commit includes this one.
			} else {
				b.handle(t, client, r)
			}
		}
	}
	if count != len(orderIDs) {
		t.Errorf("the books have %d orders", count)
	}
}

func noCommit(*testing.T, *kgo.Client, *kgo.Record) {}

func inBatches(_ *testing.T, c *minikafka.Cluster) {
	for _, id := range orderIDs {
		c.Produce("orders", 0, minikafka.Values(id)...)
	}
}

func inOneBatch(_ *testing.T, c *minikafka.Cluster) {
	c.Produce("orders", 0, minikafka.Values(orderIDs...)...)
}

func inPartitions(_ *testing.T, c *minikafka.Cluster) {
	c.CreateTopic("payments", 2)
	for i, id := range orderIDs {
		c.Produce("payments", int32(i), minikafka.Values(id)...)
	}
}

// afterAbort writes each order in a transaction. An aborted one of the same producer comes first.
func afterAbort(t *testing.T, c *minikafka.Cluster) {
	client := producer(t, c, kgo.TransactionalID("shop"))
	for i, id := range slices.Concat([]string{"aborted"}, orderIDs) {
		err := errors.Join(client.BeginTransaction(), client.ProduceSync(t.Context(), kgo.StringRecord(id)).FirstErr(),
			client.EndTransaction(t.Context(), i > 0))
		if err != nil {
			t.Fatal(err)
		}
	}
}

func byProducer(t *testing.T, c *minikafka.Cluster) {
	for _, id := range orderIDs {
		if err := sendTo(t, c, "orders", id); err != nil {
			t.Error(err)
		}
	}
}

// ofConsumer leaves a test only the accidents that it has because it consumes, and those that x adds.
func ofConsumer(x minikafka.ExploreOptions, further ...minikafka.Option) func(*minikafka.Options) {
	x.VirtualTime = true
	for _, kind := range []string{
		"crash-before-write", "crash-before-replication", "crash-before-answer", "no-leader", "leader-moves",
		"too-few-replicas", "pause", "unclean-election", "write-refused",
	} {
		if !slices.Contains(x.Also, kind) {
			x.Skip = append(x.Skip, kind)
		}
	}
	return func(o *minikafka.Options) {
		o.Explore = x
		minISR("2")(o)
		for _, option := range further {
			option(o)
		}
	}
}

var (
	redeliveryOnly = ofConsumer(minikafka.ExploreOptions{})
	alsoMoves      = ofConsumer(minikafka.ExploreOptions{Also: []string{"leader-moves"}})
)

const (
	countsTwice = `(?s)the books have 3 orders.*got its first batch again.*got records again.*make it idempotent.*replay .*redelivery@OffsetFetch`
	survives    = `1 run with an accident: 1 was fine`
	isSpared    = `no accident is left to try`
	noRepeat    = `Not tested: the idempotence of the consumer, .* two calls of Produce`
)

// consumerSubjects are tests of consumers, and tests whose readers must not get records again.
var consumerSubjects = map[string]subject{
	"consumer that counts twice": {test: books{}.test, options: redeliveryOnly, want: countsTwice, never: "FirstRun"},
	"advice for a repeat": {
		test: books{}.test, options: redeliveryOnly,
		want: `(?s)commits before it handles a record on purpose, add the option Skip: \[\]string{"redelivery"}.*wait for each id`,
	},
	"redelivery among the first runs": {test: books{}.test, want: countsTwice},
	"idempotent consumer":             {test: books{idempotent: true}.test, options: redeliveryOnly, passes: true, want: survives, never: "Not tested"},
	"skipped redelivery":              {test: books{}.test, options: ofConsumer(minikafka.ExploreOptions{Skip: []string{"redelivery"}}), want: isSpared},
	"static member":                   {test: books{options: []kgo.Opt{kgo.InstanceID("books-0")}}.test, options: redeliveryOnly, want: countsTwice},
	"consumer of partitions":          {test: books{input: inPartitions, options: []kgo.Opt{kgo.ConsumeTopics("payments")}}.test, options: redeliveryOnly, want: countsTwice},
	"consumer without a commit":       {test: books{handle: noCommit}.test, options: redeliveryOnly, want: countsTwice},
	"input in an ignored topic":       {test: books{input: byProducer}.test, options: ofConsumer(minikafka.ExploreOptions{Ignore: []string{"ord*"}}), want: countsTwice},
	"input that begins with an aborted batch": {
		test:    books{input: afterAbort, options: []kgo.Opt{kgo.FetchIsolationLevel(kgo.ReadCommitted())}}.test,
		options: ofConsumer(minikafka.ExploreOptions{Ignore: []string{"orders"}}, overTCP), want: countsTwice,
	},
	"group that counts twice beside transactions": {
		test: beside(billsInTransactions, books{}.read), options: ofConsumer(minikafka.ExploreOptions{}, overTCP), want: countsTwice, never: "group billing",
	},
	"idempotent group beside transactions": {
		test: beside(billsInTransactions, books{idempotent: true}.read), options: ofConsumer(minikafka.ExploreOptions{}, overTCP),
		passes: true, want: survives, never: "Not tested",
	},
	"reader of the results of transactions": {
		test: inTurn(billsInTransactions, func(t *testing.T, c *minikafka.Cluster) {
			readTwo(t.Context(), t, producer(t, c, kgo.ConsumerGroup("check"), kgo.ConsumeTopics("bills")))
		}),
		options: ofConsumer(minikafka.ExploreOptions{Also: []string{"leader-moves"}, Runs: 3}, overTCP),
		passes:  true, want: "not-reached: the consumer gets only its first batch", never: "Not tested",
	},
	"second group that counts twice": {options: redeliveryOnly, want: countsTwice, test: func(t *testing.T, c *minikafka.Cluster) {
		inPartitions(t, c)
		var first sync.WaitGroup
		defer first.Wait()
		first.Go(func() { books{idempotent: true}.test(t, c) })
		time.Sleep(2 * time.Second)
		books{options: []kgo.Opt{kgo.ConsumerGroup("late"), kgo.ConsumeTopics("payments")}}.read(t, c)
	}},
	"commit that is slower than without faults": {
		options: redeliveryOnly, passes: true, want: survives, never: "Not tested",
		test: books{idempotent: true, options: []kgo.Opt{kgo.HeartbeatInterval(10 * time.Second)}, handle: func(t *testing.T, client *kgo.Client, r *kgo.Record) {
			if strings.Contains(t.Name(), "@") {
				time.Sleep(5 * time.Second)
			}
			if err := client.CommitRecords(t.Context(), r); err != nil {
				t.Error(err)
			}
		}}.test,
	},
	"consumer that ends with its session": {
		options: redeliveryOnly, want: "If the consumer ends when it loses its place in the group", never: "got records again",
		test: func(t *testing.T, c *minikafka.Cluster) {
			inBatches(t, c)
			client := producer(t, c, kgo.ConsumerGroup("books"), kgo.ConsumeTopics("orders"))
			for got := 0; got < len(orderIDs); {
				fetches := client.PollFetches(t.Context())
				if err := fetches.Err(); err != nil {
					t.Fatal(err)
				}
				got += fetches.NumRecords()
			}
		},
	},
	"consumer that is restarted after its session": {
		options: redeliveryOnly, passes: true, want: survives, never: "Not tested",
		test: func(t *testing.T, c *minikafka.Cluster) {
			inBatches(t, c)
			for seen := map[string]bool{}; len(seen) < len(orderIDs) && t.Context().Err() == nil; {
				client := producer(t, c, kgo.ConsumerGroup("books"), kgo.ConsumeTopics("orders"))
				for err := error(nil); err == nil && len(seen) < len(orderIDs); {
					fetches := client.PollFetches(t.Context())
					fetches.EachRecord(func(r *kgo.Record) { seen[string(r.Value)] = true })
					err = fetches.Err()
				}
				client.Close()
			}
		},
	},
	"consumer that bills twice": {
		options: ofConsumer(minikafka.ExploreOptions{Strict: true}), want: `(?s)Duplicated: "order-0" in bills.*got records again.*make it idempotent`,
		test: func(t *testing.T, c *minikafka.Cluster) {
			c.CreateTopic("bills", 1)
			books{idempotent: true, handle: func(t *testing.T, client *kgo.Client, r *kgo.Record) {
				if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "bills", Value: r.Value}).FirstErr(); err != nil {
					t.Error(err)
				}
			}}.test(t, c)
			for _, id := range orderIDs {
				c.Sent("bills", id, nil)
			}
		},
	},

	"single batch": {test: books{input: inOneBatch}.test, options: alsoMoves, passes: true, want: noRepeat, once: "Not tested"},
	"single batch that must be tested": {
		options: ofConsumer(minikafka.ExploreOptions{Strict: true, Also: []string{"leader-moves"}, FailOn: []audit.Kind{"untested"}}), want: "idempotence of the consumer",
		test: inTurn(books{input: inOneBatch}.test, func(t *testing.T, c *minikafka.Cluster) { c.CreateTopic("bills", 1); sendTwo(t, c, "bills") }),
	},
	"single batch whose commit is checked": {options: alsoMoves, passes: true, want: noRepeat, test: func(t *testing.T, c *minikafka.Cluster) {
		books{input: inOneBatch}.test(t, c)
		time.Sleep(20 * time.Second)
		if offset := c.Group("books").Offset("orders", 0); offset != 2 {
			t.Errorf("the group is at %d", offset)
		}
	}},
	"test that does not wait for the rest": {options: redeliveryOnly, passes: true, want: noRepeat, test: func(t *testing.T, c *minikafka.Cluster) {
		inBatches(t, c)
		producer(t, c, kgo.ConsumerGroup("books"), kgo.ConsumeTopics("orders")).PollFetches(t.Context())
	}},

	"reader of its own sends": {test: books{input: byProducer}.test, options: redeliveryOnly, want: isSpared},
	"reader of its own sends beside a consumer": {options: redeliveryOnly, passes: true, want: survives, test: func(t *testing.T, c *minikafka.Cluster) {
		var reader sync.WaitGroup
		defer reader.Wait()
		reader.Go(func() { books{input: byProducer, options: []kgo.Opt{kgo.ConsumerGroup("check")}}.test(t, c) })
		books{idempotent: true, input: inPartitions, options: []kgo.Opt{kgo.ConsumeTopics("payments")}}.test(t, c)
	}},
	"reader behind the line": {
		test:    inTurn(twoOrders, inFirstRun(books{input: inPartitions, options: []kgo.Opt{kgo.ConsumeTopics("payments")}}.test)),
		options: redeliveryOnly, want: isSpared,
	},
	"table beside a consumer": {options: redeliveryOnly, passes: true, want: survives, test: func(t *testing.T, c *minikafka.Cluster) {
		inPartitions(t, c)
		books{idempotent: true, handle: func(t *testing.T, _ *kgo.Client, _ *kgo.Record) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			readTwo(ctx, t, producer(t, c, kgo.ConsumeTopics("payments")))
		}}.test(t, c)
	}},
	"consumer that commits in transactions": {test: billsInTransactions, options: ofConsumer(minikafka.ExploreOptions{}, overTCP), want: isSpared},

	"input while the consumer starts": {
		options: ofConsumer(minikafka.ExploreOptions{Also: []string{"too-few-replicas", "no-leader", "pause", "crash-before-write", "all-brokers-down"}}),
		passes:  true, want: "too-few-replicas@OffsetFetch", test: feedsAllTheTime,
	},
	"input for a consumer that begins at the end": {
		options: uncleanElections, passes: true, want: "unclean-election@JoinGroup", test: feedsAfterTheFirstFetch,
	},
	"input that needs each replica": {
		options: uncleanElections, passes: true, want: "unclean-election@JoinGroup",
		test: func(t *testing.T, c *minikafka.Cluster) {
			c.SetTopicConfig("orders", "min.insync.replicas", "3")
			feedsAllTheTime(t, c)
		},
	},
	"input for a topic that allows unclean elections": {
		options: uncleanElections, passes: true, want: "unclean-election@JoinGroup",
		test: feedsUncleanTopic,
	},
	"input for a topic with one replica": {
		options: uncleanElections, passes: true, want: "unclean-election@JoinGroup",
		test: feedsEachBroker,
	},
	"input while replicas catch up": {options: withAudits, passes: true, want: survives, test: inTurn(inAccident(lateInput), books{idempotent: true}.test)},
	"input that is meant to be refused": {
		options: withAudits, passes: true, want: survives, test: inTurn(inAccident(refusedInput), books{idempotent: true}.test),
	},
	"input while a broker stays down": {
		options: ofConsumer(minikafka.ExploreOptions{Strict: true, Also: []string{"crash-before-write"}}), passes: true, want: "crash-before-write@OffsetFetch",
		test: inTurn(feedsAllTheTime, func(t *testing.T, c *minikafka.Cluster) { c.CreateTopic("bills", 1); sendTwo(t, c, "bills") }),
	},
}

var uncleanElections = ofConsumer(minikafka.ExploreOptions{Also: []string{"unclean-election"}, Skip: []string{"redelivery"}})

// feedsAfterTheFirstFetch writes the input when its consumer, which begins at the end, is ready for it.
func feedsAfterTheFirstFetch(t *testing.T, c *minikafka.Cluster) {
	fetch := c.Fault(minikafka.Fault{APIs: []string{"Fetch"}, Effect: minikafka.Observe})
	reader := books{idempotent: true, handle: noCommit, options: []kgo.Opt{kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd())}}
	beside(reader.read, func(t *testing.T, c *minikafka.Cluster) {
		fetch.Wait(1)
		began := time.Now()
		inBatches(t, c)
		if took := time.Since(began); took > time.Second { // The consumer may have lost its session by then, and its position.
			t.Errorf("the input has waited for %v of virtual time", took)
		}
	})(t, c)
}

// feedsEachBroker writes to partitions with one replica while a consumer starts.
func feedsEachBroker(t *testing.T, c *minikafka.Cluster) {
	c.CreateTopic("payments", 3, minikafka.ReplicationFactor(1))
	inBatches(t, c)
	var consumer sync.WaitGroup
	defer consumer.Wait()
	consumer.Go(func() { books{idempotent: true, handle: noCommit}.read(t, c) })
	for i := range int32(60) {
		c.Produce("payments", i%3, minikafka.Values("10 EUR")...)
		time.Sleep(10 * time.Millisecond)
	}
}

// feedsUncleanTopic writes to a topic that allows unclean elections while a consumer starts, and must find all records there.
func feedsUncleanTopic(t *testing.T, c *minikafka.Cluster) {
	const payments = 60
	c.CreateTopic("payments", 1, minikafka.TopicConfig("unclean.leader.election.enable", "true"))
	inBatches(t, c)
	var consumer sync.WaitGroup
	consumer.Go(func() { books{idempotent: true, handle: noCommit}.read(t, c) })
	for range payments {
		c.Produce("payments", 0, minikafka.Values("10 EUR")...)
		time.Sleep(10 * time.Millisecond)
	}
	consumer.Wait()
	if got := len(c.Records("payments")); got != payments {
		t.Errorf("%d of %d payments are left", got, payments)
	}
}

var withAudits = ofConsumer(minikafka.ExploreOptions{Ignore: []string{"audits"}}, minikafka.Topic("audits", 1))

// inAccident returns a test that does nothing in the runs without faults.
func inAccident(test func(*testing.T, *minikafka.Cluster)) func(*testing.T, *minikafka.Cluster) {
	return func(t *testing.T, c *minikafka.Cluster) {
		if strings.Contains(t.Name(), "@") {
			test(t, c)
		}
	}
}

// lateInput writes to the topic audits while its followers are running, but have yet to catch up.
func lateInput(_ *testing.T, c *minikafka.Cluster) {
	release := c.HoldReplication("audits", 0)
	leader := c.Leader("audits", 0)
	leader.Produce("audits", 0, minikafka.Values("first")...)
	c.WaitISR("audits", 0, leader.ID())
	time.AfterFunc(time.Second, release)
	c.Produce("audits", 0, minikafka.Values("second")...)
}

// refusedInput stops two brokers, and expects the topic audits to refuse a record at once. Another topic has no leader meanwhile.
func refusedInput(t *testing.T, c *minikafka.Cluster) {
	c.CreateTopic("lonely", 1, minikafka.Replicas(0, 2))
	c.Broker(1).Shutdown()
	c.Broker(2).Shutdown()
	began := time.Now()
	if _, err := c.Unchecked().Produce("audits", 0, minikafka.Values("refused")...); !errors.Is(err, kerr.NotEnoughReplicas) {
		t.Errorf("got %v, want NOT_ENOUGH_REPLICAS", err)
	}
	if took := time.Since(began); took > time.Second {
		t.Errorf("the refusal took %v of virtual time", took)
	}
	c.Broker(1).Restart()
	c.Broker(2).Restart()
	c.WaitHealthy()
}

// beside returns a test that runs two parts at the same time.
func beside(first, second func(*testing.T, *minikafka.Cluster)) func(*testing.T, *minikafka.Cluster) {
	return func(t *testing.T, c *minikafka.Cluster) {
		var other sync.WaitGroup
		defer other.Wait()
		other.Go(func() { second(t, c) })
		first(t, c)
	}
}

// feedsAllTheTime writes input to each broker, before, during and after the accidents at its consumer's requests.
func feedsAllTheTime(t *testing.T, c *minikafka.Cluster) {
	c.CreateTopic("payments", 3)
	for id := range int32(3) {
		c.Broker(id).Disk(minikafka.Disk{SlowWrites: 30 * time.Millisecond}) // so that an accident finds a write under way
	}
	var consumer sync.WaitGroup
	defer consumer.Wait()
	consumer.Go(func() { books{idempotent: true, handle: noCommit}.read(t, c) })
	for i := range int32(40) {
		c.Produce("payments", i%3, minikafka.Values("10 EUR")...)
		c.Produce("orders", 0, minikafka.Values(orderIDs[0])...)
	}
	c.Produce("orders", 0, minikafka.Values(orderIDs[1])...)
}

func billsInTransactions(t *testing.T, c *minikafka.Cluster) {
	inBatches(t, c)
	c.CreateTopic("bills", 1)
	s, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext),
		kgo.TransactionalID("billing"), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for len(c.Records("bills")) < len(orderIDs) {
		orders := s.PollFetches(t.Context()).Records()
		if err := s.Begin(); err != nil {
			t.Fatal(err)
		}
		for _, order := range orders {
			s.Produce(t.Context(), &kgo.Record{Topic: "bills", Value: order.Value}, nil)
		}
		if _, err := s.End(t.Context(), kgo.TryCommit); err != nil {
			t.Fatal(err)
		}
	}
}
