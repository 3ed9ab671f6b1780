package server_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

func (c *cluster) kadm() *kadm.Client {
	c.t.Helper()
	return kadm.NewClient(c.kgo())
}

func noError(t *testing.T, what string, err error) {
	t.Helper()
	if err != nil {
		t.Errorf("%s: %v", what, err)
	}
}

// TestCreatedTopicServesAtOnce: when CreateTopics is answered every broker knows
// the topic, and its leaders serve.
func TestCreatedTopicServesAtOnce(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, nil)
	c.createTopic("orders", 6, 3, nil)
	for id, b := range c.brokers {
		if b.Image().Topics.Get("orders") == nil {
			t.Errorf("broker %d does not know the topic", id)
		}
	}
	for p := range int32(6) {
		id := c.id("orders", p)
		leader := c.oldestImage().Partition(id).Leader
		if s := c.brokers[leader].Replicas.Replica(id); s == nil || !s.State().Leading {
			t.Errorf("the leader of partition %d does not serve", p)
		}
	}
}
