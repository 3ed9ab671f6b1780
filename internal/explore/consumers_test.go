package explore_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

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

	"job that ends when it is idle": {test: idleJob, options: redeliveryOnly, passes: true, want: survives, never: "Not tested"},
	"consumer of one full batch":    {test: inFullBatches(2, 2), options: redeliveryOnly, passes: true, want: survives, never: "Not tested"},
	"consumer of two full batches":  {test: inFullBatches(3, 6), options: redeliveryOnly, passes: true, want: survives, never: "Not tested"},
	"slow consumer that counts twice": {
		options: redeliveryOnly, want: countsTwice,
		test: books{handle: func(t *testing.T, client *kgo.Client, r *kgo.Record) {
			time.Sleep(8 * time.Second)
			_ = client.CommitRecords(t.Context(), r)
		}}.test,
	},
	"consumer that is never restarted": {
		test: books{idempotent: true}.test, options: alsoMoves, passes: true, want: "minikafka.TestService", once: "No accident kills or restarts",
	},
	"consumer that begins behind its input": {
		options: ofConsumer(minikafka.ExploreOptions{Timeout: 20 * time.Second}), want: `(?s)could not tell.*books.*fix .*raise the option Timeout`,
		test: books{options: []kgo.Opt{kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd())}}.test,
	},
	"consumer that begins behind its input, and sends nothing": {
		options: ofConsumer(minikafka.ExploreOptions{Strict: true}), want: `(?s)Lost: .*began at the end of orders.*fix .*ConsumeResetOffset`, never: "flush",
		test: func(t *testing.T, c *minikafka.Cluster) {
			inBatches(t, c)
			c.CreateTopic("bills", 1)
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			defer cancel()
			producer(t, c, kgo.ConsumerGroup("books"), kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd())).PollFetches(ctx)
			c.Sent("bills", orderIDs[0], nil)
		},
	},
	"all repeats fail beside the defaults": {
		test: careless, want: `Duplicated: `, never: "(allowed)",
		options: func(o *minikafka.Options) { o.Explore.FailOn = []audit.Kind{audit.Redelivered} },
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
}

// idleJob reads until no record has come for 12 s, and commits only then.
func idleJob(t *testing.T, c *minikafka.Cluster) {
	inBatches(t, c)
	client := producer(t, c, kgo.ConsumerGroup("books"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	seen := map[string]bool{}
	for last := time.Now(); time.Since(last) < 12*time.Second && t.Context().Err() == nil; {
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		for _, r := range client.PollFetches(ctx).Records() {
			seen[string(r.Value)] = true
			last = time.Now()
		}
		cancel()
	}
	_ = client.CommitUncommittedOffsets(t.Context()) // After a failure, the next job gets the same orders again.
	if len(seen) != len(orderIDs) {
		t.Errorf("the job has got %v", seen)
	}
}

// inFullBatches returns the test of a consumer that stores and commits only batches of some size.
func inFullBatches(size, orders int) func(*testing.T, *minikafka.Cluster) {
	return func(t *testing.T, c *minikafka.Cluster) {
		for i := range orders {
			c.Produce("orders", 0, minikafka.Values(fmt.Sprint("order-", i))...)
		}
		client := producer(t, c, kgo.ConsumerGroup("books"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
		var waiting []*kgo.Record
		for stored := map[string]bool{}; len(stored) < orders && t.Context().Err() == nil; {
			waiting = append(waiting, client.PollFetches(t.Context()).Records()...)
			for ; len(waiting) >= size; waiting = waiting[size:] {
				for _, r := range waiting[:size] {
					stored[string(r.Value)] = true
				}
				_ = client.CommitRecords(t.Context(), waiting[:size]...) // The next commit includes this one.
			}
		}
	}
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

// The test counts allocated bytes, which do not depend on the machine. No other test may run beside it.
func TestRedeliveryGrowsWithThePartitions(t *testing.T) {
	const partitions = 300
	allocated := map[bool]uint64{}
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for p := range int32(partitions) {
			c.Produce("orders", p, minikafka.Values(fmt.Sprint(p))...)
		}
		client := producer(t, c, kgo.ConsumerGroup("books"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
		for seen := map[string]bool{}; len(seen) < partitions && t.Context().Err() == nil; {
			client.PollFetches(t.Context()).EachRecord(func(r *kgo.Record) { seen[string(r.Value)] = true })
			_ = client.CommitUncommittedOffsets(t.Context()) // The next commit includes this one.
		}
		runtime.ReadMemStats(&after)
		allocated[strings.Contains(t.Name(), "redelivery")] = after.TotalAlloc - before.TotalAlloc
	}, minikafka.Topic("orders", partitions), minikafka.Exploring(minikafka.ExploreOptions{Runs: 1}))
	if allocated[true] == 0 || allocated[true] > 5*allocated[false] {
		t.Errorf("redelivery has allocated %d bytes, and a run without faults %d", allocated[true], allocated[false])
	}
}
