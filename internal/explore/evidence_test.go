package explore_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/audit"
)

// twoOrders leaves no gap.
func twoOrders(t *testing.T, c *minikafka.Cluster) { sendTwo(t, c, "orders") }

func sendTwo(t *testing.T, c *minikafka.Cluster, topic string, opts ...kgo.Opt) {
	client := producer(t, c, append(opts, kgo.UnknownTopicRetries(-1))...)
	for _, id := range []string{"order-0", "order-1"} {
		c.Sent(topic, id, client.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Key: []byte("ann"), Value: []byte(id)}).FirstErr())
	}
}

// sendToPartitions sends one record to each of some partitions of a new topic.
func sendToPartitions(t *testing.T, c *minikafka.Cluster, partitions ...int32) {
	c.CreateTopic("wide", 2)
	client := producer(t, c, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for i, partition := range partitions {
		id := fmt.Sprint("order-", i)
		c.Sent("wide", id, client.ProduceSync(t.Context(), &kgo.Record{Topic: "wide", Partition: partition, Value: []byte(id)}).FirstErr())
	}
}

// newTopic creates a topic that has another name in each run.
func newTopic(c *minikafka.Cluster, prefix string) string {
	name := prefix + "-" + rand.Text()
	c.CreateTopic(name, 1)
	return name
}

// onlyWith returns options whose plan has none of the usual accidents but one. Rules whose accident is skipped have no gap.
func onlyWith(kind string, x minikafka.ExploreOptions, further ...minikafka.Option) func(*minikafka.Options) {
	x.Skip = slices.DeleteFunc([]string{
		"crash-before-write", "crash-before-replication", "crash-before-answer", "no-leader", "leader-moves",
		"too-few-replicas", "pause", "unclean-election", "write-refused",
	}, func(other string) bool { return other == kind })
	x.Also = []string{kind}
	return strictly(x, further...)
}

var (
	noGaps      = minikafka.ExploreOptions{FailOn: []audit.Kind{"untested"}}
	refusals    = onlyWith("write-refused", minikafka.ExploreOptions{})
	earlyCrash  = onlyWith("crash-before-replication", noGaps)
	withSilence = onlyWith("silent-connection", minikafka.ExploreOptions{FailOn: noGaps.FailOn, Timeout: 5 * time.Second})
)

// waitsAndResends stops waiting for a result after 15 s, and tries a number of times. Its client needs longer to leave a silent connection.
func waitsAndResends(tries int) func(*testing.T, *minikafka.Cluster) {
	return func(t *testing.T, c *minikafka.Cluster) {
		client := producer(t, c, kgo.ProduceRequestTimeout(20*time.Second))
		err := context.DeadlineExceeded
		for try := 0; try < tries && err != nil; try++ {
			result := make(chan error, 1)
			client.Produce(t.Context(), kgo.StringRecord("order-0"), func(_ *kgo.Record, err error) { result <- err })
			select {
			case err = <-result:
			case <-time.After(15 * time.Second):
			}
		}
		c.Sent("orders", "order-0", err)
		_ = client.Flush(t.Context())
	}
}

// createsOrders asks for a topic that exists already.
func createsOrders(replicas int16) func(*testing.T, *minikafka.Cluster) {
	return func(t *testing.T, c *minikafka.Cluster) {
		_, _ = kadm.NewClient(producer(t, c)).CreateTopic(t.Context(), 1, replicas, nil, "orders")
		twoOrders(t, c)
	}
}

// evidenceSubjects show the gaps of a strict test. Package shapes combines the usual shapes of tests with each mistake.
var evidenceSubjects = map[string]subject{
	"no gap":                  {test: twoOrders, options: strictly(noGaps), passes: true, want: "20 were fine"},
	"gap that fails":          {test: reliable, options: strictly(noGaps), want: `subtests_test.go:\d+: Not tested: the order of orders, because`, once: "Not tested"},
	"untested without Strict": {test: twoOrders, want: `only a strict test can fail on "untested"`, options: func(o *minikafka.Options) { o.Explore.FailOn = noGaps.FailOn }},
	"untested beside the usual kinds": {options: earlyCrash, want: "Lost: ", test: func(t *testing.T, c *minikafka.Cluster) {
		sendTwo(t, c, "orders", acks1...)
	}},
	"order that does not matter": {
		test: reliable, options: onlyWith("write-refused", minikafka.ExploreOptions{FailOn: noGaps.FailOn, Accept: []string{"reordered"}}), passes: true,
	},
	"only the last record is refused": {
		options: onlyWith("write-refused", minikafka.ExploreOptions{Runs: 1}), passes: true,
		want: "the order of wide, because no refused record was followed by another. Raise Runs, which is 1.",
		test: func(t *testing.T, c *minikafka.Cluster) { sendToPartitions(t, c, 0, 0, 1) },
	},
	"slow start that merges the sends": {options: onlyWith("write-refused", noGaps), passes: true, want: "2 runs with", test: func(t *testing.T, c *minikafka.Cluster) {
		if !strings.HasSuffix(t.Name(), "without-faults") {
			twoOrders(t, c)
			return
		}
		client := producer(t, c, kgo.ProducerLinger(time.Second))
		for _, result := range client.ProduceSync(t.Context(), kgo.StringRecord("order-0"), kgo.StringRecord("order-1")) {
			c.Sent("orders", string(result.Record.Value), result.Err)
		}
	}},
	"spread key": {options: refusals, want: `(?s)Reordered: wide has the key "ann" in several partitions.*Accept: `, test: func(t *testing.T, c *minikafka.Cluster) {
		c.CreateTopic("wide", 2)
		sendTwo(t, c, "wide", kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	}},
	"spread key that is accepted": {
		options: onlyWith("write-refused", minikafka.ExploreOptions{FailOn: noGaps.FailOn, Accept: []string{"reordered"}}), passes: true,
		test: func(t *testing.T, c *minikafka.Cluster) {
			c.CreateTopic("wide", 2)
			sendTwo(t, c, "wide", kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
		},
	},
	"unsafe request for a topic": {test: createsOrders(1), options: refusals, want: "Unsafe: orders would have replication factor 1"},
	"unsafe request that is accepted": {
		test: createsOrders(1), options: onlyWith("write-refused", minikafka.ExploreOptions{FailOn: noGaps.FailOn, Accept: []string{"unsafe"}}), passes: true,
	},
	"unsafe request before a safe one": {options: refusals, want: "would have replication factor 1", test: func(t *testing.T, c *minikafka.Cluster) {
		_, _ = kadm.NewClient(producer(t, c)).CreateTopic(t.Context(), 1, 1, nil, "orders")
		createsOrders(3)(t, c)
	}},
	"request that only validates": {options: refusals, passes: true, test: func(t *testing.T, c *minikafka.Cluster) {
		_, _ = kadm.NewClient(producer(t, c)).ValidateCreateTopics(t.Context(), 1, 1, nil, "orders")
		twoOrders(t, c)
	}},
	"request for the default replicas": {test: createsOrders(-1), options: onlyWith("write-refused", noGaps), passes: true},
	"event times": {options: strictly(minikafka.ExploreOptions{Accept: []string{"duplicated"}}), passes: true, test: func(t *testing.T, c *minikafka.Cluster) {
		client := producer(t, c, kgo.DisableIdempotentWrite())
		for i, age := range []time.Duration{time.Second, 3 * time.Second, 2 * time.Second} {
			id := fmt.Sprint("order-", i)
			c.Sent("orders", id, client.ProduceSync(t.Context(), &kgo.Record{Value: []byte(id), Timestamp: time.Now().Add(-age)}).FirstErr())
		}
	}},
	"one request for each partition": {options: refusals, passes: true, want: "the order of wide, because no partition got two requests", test: func(t *testing.T, c *minikafka.Cluster) {
		sendToPartitions(t, c, 0, 1)
	}},
	"random keys": {options: refusals, passes: true, want: "the order of wide, because its records share no key", test: func(t *testing.T, c *minikafka.Cluster) {
		c.CreateTopic("wide", 2)
		client := producer(t, c)
		for _, id := range []string{"order-0", "order-1", "order-2"} {
			c.Sent("wide", id, client.ProduceSync(t.Context(), &kgo.Record{Topic: "wide", Key: []byte(rand.Text()), Value: []byte(id)}).FirstErr())
		}
	}},
	"each usual error": {
		options: refusals, passes: true, want: `2 sends, such as that of "bad-0", fail .*"bad-0 has no items".*\n.*"order-2" fails .*context canceled`,
		test: func(t *testing.T, c *minikafka.Cluster) {
			for _, id := range []string{"bad-0", "bad-1"} {
				c.Sent("orders", id, errors.New(id+" has no items"))
			}
			twoOrders(t, c)
			c.Sent("orders", "order-2", context.Canceled)
		},
	},
	"id that only the input has": {options: refusals, passes: true, want: `the delivery of orders, because only a record that the test itself has produced contains the id "order-7"`, test: func(t *testing.T, c *minikafka.Cluster) {
		c.Produce("orders", 0, minikafka.Values("order-7")...)
		twoOrders(t, c)
		c.Sent("orders", "order-7", nil)
	}},
	"topic without a client": {options: refusals, passes: true, want: "the sends to bills, because no client has sent a record there", test: func(t *testing.T, c *minikafka.Cluster) {
		twoOrders(t, c)
		c.CreateTopic("bills", 1)
		c.Produce("bills", 0, minikafka.Values("bill-0")...)
		c.Sent("bills", "bill-0", nil)
	}},
	"one replica that is accepted": {
		options: strictly(minikafka.ExploreOptions{Accept: []string{"unsafe"}, Skip: []string{"crash-before-answer", "crash-before-write", "no-leader"}}), passes: true,
		want: "the acks and elections of single, because it has only one replica",
		test: func(t *testing.T, c *minikafka.Cluster) {
			c.CreateTopic("single", 1, minikafka.ReplicationFactor(1))
			sendTwo(t, c, "single")
		},
	},
	"ignored topic with calls": {
		options: onlyWith("write-refused", minikafka.ExploreOptions{FailOn: noGaps.FailOn, Ignore: []string{"other"}}, otherTopic), passes: true, want: "2 runs with",
		test: func(t *testing.T, c *minikafka.Cluster) {
			twoOrders(t, c)
			sendTwo(t, c, "other")
		},
	},
	"records that are gone": {options: refusals, want: "must read all records of orders", test: func(t *testing.T, c *minikafka.Cluster) {
		twoOrders(t, c)
		if _, err := kadm.NewClient(producer(t, c)).DeleteRecords(t.Context(), kadm.OffsetsList{{Topic: "orders", At: 1}}.Offsets()); err != nil {
			t.Fatal(err)
		}
	}},

	"deleted topic without a call": {options: refusals, passes: true, want: "the sends to bills, because the test does not report their results", test: func(t *testing.T, c *minikafka.Cluster) {
		twoOrders(t, c)
		c.CreateTopic("bills", 1)
		defer c.DeleteTopic("bills")
		_ = sendTo(t, c, "bills", "bill-0")
	}},
	"deleted topic with several partitions": {options: refusals, passes: true, want: "Not tested: the resends to wide", once: "Not tested", test: func(t *testing.T, c *minikafka.Cluster) {
		c.CreateTopic("wide", 2)
		defer c.DeleteTopic("wide")
		sendTwo(t, c, "wide")
	}},
	"topic that is deleted during an accident": {options: strict, want: "(?s)1 record in orders.*Tried: 9 kinds.*Do not delete orders in this test", test: func(t *testing.T, c *minikafka.Cluster) {
		defer c.DeleteTopic("orders")
		reliable(t, c)
	}},

	"name per run": {options: earlyCrash, want: `(?s)Lost: "order-1" in bills-\w+/0.*replay .*bills-\\\.\\\.\\\.`, test: func(t *testing.T, c *minikafka.Cluster) {
		sendTwo(t, c, newTopic(c, "bills"), acks1...)
	}},
	"name from that of the run": {options: earlyCrash, want: `Lost: "order-1" in TestSubject`, test: func(t *testing.T, c *minikafka.Cluster) {
		name := strings.NewReplacer("/", "-", "@", "-", "#", "-").Replace(t.Name())
		c.CreateTopic(name, 1)
		sendTwo(t, c, name, acks1...)
	}},
	"name per run without a call": {options: refusals, want: `(?s)has none for beats-\w+\n.*Ignore: \[\]string{"beats-\*"}`, test: beatsBeside},
	"name per run that is ignored": {
		options: onlyWith("write-refused", minikafka.ExploreOptions{FailOn: noGaps.FailOn, Ignore: []string{"beat*"}}), passes: true, want: "2 runs with",
		test: func(t *testing.T, c *minikafka.Cluster) {
			beatsBeside(t, c)
			c.Sent(newTopic(c, "beats"), "beat", kgo.ErrClientClosed)
		},
	},
	"no room for a name per run": {
		options: strictly(minikafka.ExploreOptions{Runs: 9}), want: `must try each kind of accident, .*\s+fix +Raise Runs, which is 9`,
		test: func(t *testing.T, c *minikafka.Cluster) {
			sendTwo(t, c, newTopic(c, "bills"))
			reliable(t, c)
		},
	},
	"name per run that is deleted during an accident": {options: strict, want: `could not tell: .*\s+fix +Do not delete bills-\w+ in this test`, test: func(t *testing.T, c *minikafka.Cluster) {
		topic := newTopic(c, "bills")
		defer c.DeleteTopic(topic)
		c.Sent(topic, "bill-0", producer(t, c, kgo.UnknownTopicRetries(-1)).ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: []byte("bill-0")}).FirstErr())
	}},
	"names that only differ by chance": {options: refusals, passes: true, want: `the sends to bills-\w+, because only the random part of its name tells it from bills-\w+\.`, test: func(t *testing.T, c *minikafka.Cluster) {
		sendTwo(t, c, newTopic(c, "bills"))
		sendTwo(t, c, newTopic(c, "bills"))
	}},
	"name per run after a short outage": {
		options: onlyWith("no-leader", minikafka.ExploreOptions{Accept: []string{"undelivered"}}), want: `(?s)Duplicated: .* in bills-\w+.*FAIL: \S+/short-outage`,
		test: func(t *testing.T, c *minikafka.Cluster) {
			topic := newTopic(c, "bills")
			client := producer(t, c, kgo.UnknownTopicRetries(-1))
			send := func() error {
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
				defer cancel()
				client.Produce(t.Context(), &kgo.Record{Topic: topic, Value: []byte("bill-0")}, nil)
				return client.Flush(ctx)
			}
			err := send()
			if err != nil {
				time.Sleep(3 * time.Second)
				err = send()
			}
			client.Close()
			c.Sent(topic, "bill-0", err)
		},
	},

	"resend during a silence":       {test: waitsAndResends(3), options: withSilence, want: `(?s)Duplicated: "order-0".*silent for up to 2m0s`},
	"honest error during a silence": {test: waitsAndResends(1), options: withSilence, passes: true, want: "1 had failed sends"},
}

func beatsBeside(t *testing.T, c *minikafka.Cluster) {
	_ = sendTo(t, c, newTopic(c, "beats"), "beat")
	twoOrders(t, c)
}

func TestReplayHasNoGaps(t *testing.T) {
	t.Parallel()
	if out, passed := goTest(t, "gap that fails", "^TestSubject$/^write-refused@orders$/^0_1$"); !passed {
		t.Errorf("want a pass:\n%s", out)
	}
}
