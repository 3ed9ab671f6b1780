package mini

import (
	"context"
	"errors"
	"testing"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

// Close has one deadline for all nodes. If the brokers use it up, the controllers must still end.
func TestFreeTurnIsTakenAfterTheDeadline(t *testing.T) {
	t.Parallel()
	n := &Node{nodeParts: &nodeParts{turn: make(chan struct{}, 1)}}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	nothing := func() error { return nil }
	for range 64 { // A select chooses at random.
		if err := n.inTurn(ctx, nothing); err != nil {
			t.Fatal(err)
		}
	}
	if err := n.inTurn(ctx, func() error { return n.inTurn(ctx, nothing) }); !errors.Is(err, cluster.ErrTimeout) {
		t.Errorf("waiting for a turn that is held: %v", err)
	}
}

func TestAuditDoesNotReadANewerTopicOfTheSameName(t *testing.T) {
	t.Parallel()
	o := cluster.NewOptions()
	o.Topics = []cluster.Topic{{Name: "orders", Partitions: 1}}
	c, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	logs := auditLogs{cluster: c, image: c.nodes.image()}
	old, _ := c.nodes.find("orders", 0)
	if err := errors.Join(c.DeleteTopic("orders"), c.CreateTopic(o.Topics[0])); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Produce("orders", 0, cluster.Values("new")...); err != nil {
		t.Fatal(err)
	}
	if _, end, err := logs.Scan(old, 0, func(*log.Batch) {}); err == nil {
		t.Errorf("the deleted topic was read up to offset %d", end)
	}
}
