package explore_test

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
)

// inputSubjects are tests that write with the cluster's Produce during an accident.
var inputSubjects = map[string]subject{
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
	"input from a fault's Handle": {
		options: func(o *minikafka.Options) {
			o.Explore.Runs = 8
			minISR("2")(o)
		},
		passes: true, want: "8 were fine", test: repliesInHandle(3),
	},
	"input from a fault's Handle that needs a stopped broker": {
		options: ofConsumer(minikafka.ExploreOptions{Also: []string{"unclean-election"}, Runs: 1, Timeout: handleLimit}),
		want:    "Hung: ", never: "beyond the limit", test: repliesInHandle(1),
	},
	"input while replicas catch up": {options: withAudits, passes: true, want: survives, test: inTurn(inAccident(lateInput), books{idempotent: true}.test)},
	"input whose leader changes":    {options: withAudits, passes: true, want: survives, test: inTurn(inAccident(inputBeforeAnElection), books{idempotent: true}.test)},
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

// inputBeforeAnElection writes to the topic audits, whose leader is replaced while it waits for its followers.
func inputBeforeAnElection(t *testing.T, c *minikafka.Cluster) {
	release := c.HoldReplication("audits", 0)
	leader := c.Leader("audits", 0)
	var election sync.WaitGroup
	defer election.Wait()
	election.Go(func() {
		time.Sleep(time.Second)
		leader.Shutdown()
		release()
		leader.Restart()
	})
	c.Produce("audits", 0, minikafka.Values("first")...)
	if got := c.Records("audits"); len(got) != 1 {
		t.Errorf("the topic has %v", got)
	}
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

// handleLimit is shorter than the cluster's own time limit.
const handleLimit = 8 * time.Second

// repliesInHandle returns a test whose stub writes a reply to each broker for each request of its producer.
func repliesInHandle(replicas int) func(*testing.T, *minikafka.Cluster) {
	return func(t *testing.T, c *minikafka.Cluster) {
		begun := time.Now()
		c.CreateTopic("replies", 3, minikafka.ReplicationFactor(replicas))
		reply := func(q *minikafka.FaultedRequest) (kmsg.Response, error) {
			for partition := range int32(3) {
				if _, err := c.Unchecked().Produce("replies", partition, minikafka.Values("ok")...); err != nil {
					if took := time.Since(begun); took > handleLimit+2*time.Second {
						t.Errorf("Produce has waited beyond the limit, for %v", took)
					}
					return nil, err
				}
			}
			return q.Work()
		}
		c.Fault(minikafka.Fault{APIs: []string{"Produce"}, ClientID: "shop", Count: minikafka.Always, Handle: reply})
		client := producer(t, c, kgo.ClientID("shop"))
		c.Sent("orders", "order-0", client.ProduceSync(t.Context(), kgo.StringRecord("order-0")).FirstErr())
	}
}
