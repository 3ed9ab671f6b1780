package explore_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/audit"
)

// produceAll queues records with a pause after each, and returns their results in the same order.
func produceAll(t *testing.T, client *kgo.Client, records []*kgo.Record, pause time.Duration) []error {
	errs := make([]error, len(records))
	var pending sync.WaitGroup
	for i, r := range records {
		pending.Add(1)
		client.Produce(t.Context(), r, func(_ *kgo.Record, err error) {
			errs[i] = err
			pending.Done()
		})
		time.Sleep(pause)
	}
	pending.Wait()
	return errs
}

// overlapping sends four records without waiting for their results.
func overlapping(opts ...kgo.Opt) func(*testing.T, *minikafka.Cluster) {
	return func(t *testing.T, c *minikafka.Cluster) {
		var records []*kgo.Record
		for i := range 4 {
			records = append(records, kgo.StringRecord(fmt.Sprint("order-", i)))
		}
		for i, err := range produceAll(t, producer(t, c, opts...), records, 100*time.Millisecond) {
			c.Sent("orders", string(records[i].Value), err)
		}
	}
}

// batcher sends the records of each call together, to a topic whose partitions 0 and 3 have the same leader.
type batcher struct {
	// calls has the partitions of each call's records.
	calls                  [][]int32
	randomIDs, randomTopic bool
	// handle returns the results that the code reports. It may be nil.
	handle func(errs []error, sendAgain func() []error) []error
}

func (b batcher) test(t *testing.T, c *minikafka.Cluster) {
	topic := "wide"
	if b.randomTopic {
		topic += "-" + rand.Text()
	}
	c.CreateTopic(topic, 6)
	client := producer(t, c, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(time.Second), kgo.UnknownTopicRetries(-1))
	for call, partitions := range b.calls {
		time.Sleep(time.Millisecond) // A client that is still busy with the last call may send some records without lingering.
		var records []*kgo.Record
		for i, partition := range partitions {
			id := fmt.Sprintf("order-%d%d", call, i)
			if b.randomIDs {
				id = rand.Text()
			}
			records = append(records, &kgo.Record{Topic: topic, Partition: partition, Key: fmt.Append(nil, partition), Value: []byte(id)})
		}
		send := func() []error { return produceAll(t, client, records, 0) }
		errs := send()
		if b.handle != nil {
			errs = b.handle(errs, send)
		}
		for i, err := range errs {
			c.Sent(topic, string(records[i].Value), err)
		}
	}
}

func onlyResult(i int) func([]error, func() []error) []error {
	return func(errs []error, _ func() []error) []error { return slices.Repeat(errs[i:i+1], len(errs)) }
}

func wholeBatchAgain(errs []error, sendAgain func() []error) []error {
	if errors.Join(errs...) != nil {
		return sendAgain()
	}
	return errs
}

var (
	pauses       = onlyWith("pause", minikafka.ExploreOptions{Accept: []string{"duplicated"}})
	fiveInFlight = overlapping(kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(5))
	oneRequest   = [][]int32{{0, 3}}
	twoRequests  = [][]int32{{0, 3}, {0, 3, 0, 3}}
	allRefusals  = onlyWith("write-refused", noGaps)
)

func notStrictly(options func(*minikafka.Options)) func(*minikafka.Options) {
	return func(o *minikafka.Options) {
		options(o)
		o.Explore.Strict = false
		o.Explore.Outage = 10 * time.Second
		o.Explore.FailOn = []audit.Kind{audit.Lost, audit.Duplicated, audit.Reordered}
	}
}

// trafficSubjects send batches, or several requests at a time.
var trafficSubjects = map[string]subject{
	"five in flight":                {test: fiveInFlight, options: pauses, want: `(?s)Reordered: .*leads\s+again.*Remove kgo.DisableIdempotentWrite`},
	"five in flight without Strict": {test: fiveInFlight, options: notStrictly(pauses), passes: true, never: "leads again"},
	"one in flight":                 {test: overlapping(kgo.DisableIdempotentWrite()), options: pauses, passes: true, want: "leads again"},
	"five with idempotence":         {test: overlapping(), options: pauses, passes: true, never: "leads again"},

	"each result":                    {test: batcher{calls: twoRequests}.test, options: allRefusals, passes: true, want: "4 runs with", never: "Not tested"},
	"each result of random ids":      {test: batcher{calls: twoRequests, randomIDs: true, randomTopic: true}.test, options: allRefusals, passes: true, never: "Not tested"},
	"first result":                   {test: batcher{calls: oneRequest, handle: onlyResult(0)}.test, options: refusals, want: `Lost: "order-01" in wide/3`},
	"first result of random ids":     {test: batcher{calls: oneRequest, handle: onlyResult(0), randomIDs: true}.test, options: refusals, want: `Lost: .* in wide/3`},
	"last result of random ids":      {test: batcher{calls: oneRequest, handle: onlyResult(1), randomIDs: true}.test, options: refusals, want: `Lost: .* in wide/0`},
	"first result in a random topic": {test: batcher{calls: oneRequest, handle: onlyResult(0), randomTopic: true}.test, options: refusals, want: `Lost: "order-01"`},
	"whole batch again": {
		test: batcher{calls: oneRequest, handle: wholeBatchAgain, randomIDs: true}.test, options: refusals, want: `(?s)Duplicated: .*FAIL: \S+/any_1`,
	},
	"whole batch again without Strict": {
		test: batcher{calls: oneRequest, handle: wholeBatchAgain, randomIDs: true}.test, options: notStrictly(refusals), passes: true, want: "1 run with",
	},
	"no room for each partition": {
		test: batcher{calls: twoRequests}.test, options: onlyWith("write-refused", minikafka.ExploreOptions{Runs: 3}),
		passes: true, want: "Not tested: the result of each partition of wide.*Raise Runs, which is 3",
	},
	"no room for the partition of another leader": {
		test: batcher{calls: [][]int32{{0, 1}}}.test, options: onlyWith("write-refused", minikafka.ExploreOptions{Runs: 1}),
		passes: true, want: "Not tested: the result of each partition",
	},
	"room for one refusal in each partition": {
		test: batcher{calls: [][]int32{{0, 1}, {0, 1}}}.test, options: onlyWith("write-refused", minikafka.ExploreOptions{Runs: 3}),
		passes: true, never: "Not tested",
	},

	"batches to one partition": {
		test: batcher{calls: [][]int32{{0}, {0, 0}}}.test, options: allRefusals, passes: true, want: "Note: A request had several records, .* one of 6 partitions",
	},
	"one batch to one partition":      {test: batcher{calls: [][]int32{{0, 0}}}.test, options: refusals, passes: true, want: "Note: A request had several records"},
	"single sends after a slow start": {test: batcher{calls: [][]int32{{0, 0}, {0}}}.test, options: allRefusals, passes: true, never: "Not tested"},
}

func TestReplayOfAFurtherPartition(t *testing.T) {
	t.Parallel()
	out, passed := goTest(t, "first result of random ids", "^TestSubject$/^write-refused@wide$/^3_1$")
	if passed || !strings.Contains(out, "1 run with an accident: 1 run lost records") {
		t.Errorf("passed: %v\n%s", passed, out)
	}
}
