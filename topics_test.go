package minikafka_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/faketest"
)

func TestAChangedConfigRefusesAWrite(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
	c.SetTopicConfig("orders", "min.insync.replicas", "2")
	for _, follower := range c.Followers("orders", 0) {
		follower.Stop()
	}
	c.WaitISR("orders", 0, c.Leader("orders", 0).ID())
	if _, err := c.Unchecked().Produce("orders", 0, minikafka.Values("a book")...); !errors.Is(err, kerr.NotEnoughReplicas) {
		t.Errorf("got %v, want NOT_ENOUGH_REPLICAS", err)
	}
}

func TestAChangedConfigAllowsAnUncleanElection(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1))
	leader, follower := c.WaitLeader("orders", 0), c.Followers("orders", 0)[0]
	c.Produce("orders", 0, minikafka.Values("a book")...)
	follower.Stop()
	c.WaitISR("orders", 0, leader.ID())
	c.Produce("orders", 0, minikafka.Values("a pen")...)
	leader.Crash()
	follower.Start()
	c.Wait("no leader", func() bool { return c.Partition("orders", 0).Leader < 0 })

	c.SetTopicConfig("orders", "unclean.leader.election.enable", "true")
	elected := c.WaitLeader("orders", 0)
	if got := minikafka.Strings(c.Records("orders")); elected != follower || !slices.Equal(got, []string{"a book"}) {
		t.Errorf("%v leads with %q, want %v with only the book", elected, got, follower)
	}
}

func TestEmptyTopic(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 2, minikafka.TopicConfig("cleanup.policy", "compact")))
	book := minikafka.Record{Key: []byte("7"), Value: []byte("a book")}
	for round := range int64(20) {
		c.Produce("orders", 0, book)
		if offset := c.Leader("orders", 1).Produce("orders", 1, book); offset != round { // It may not be replicated yet.
			t.Fatalf("record %d has the offset %d", round, offset)
		}
		c.EmptyTopic("orders")
		if left := c.Records("orders"); len(left) > 0 {
			t.Fatalf("the topic still has %v", left)
		}
	}
	for topic, want := range map[string]string{"odrers": "unknown topic", "__consumer_offsets": "internal topic"} {
		if err := faketest.Try(func(t *faketest.T) { c.For(t).EmptyTopic(topic) }); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: want %q, got %v", topic, want, err)
		}
	}
}

func TestTooManyPartitionsNameTheLimit(t *testing.T) {
	t.Parallel()
	err := faketest.Try(func(t *faketest.T) { minikafka.Start(t).CreateTopic("orders", 10_001) })
	if err == nil || !strings.Contains(err.Error(), "at most 10000 partitions") {
		t.Error(err)
	}
}
