package minikafka_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka"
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
