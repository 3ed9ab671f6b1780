package mini

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Ask lets a broker answer a request, without a connection and without faults. The request's version must be set.
func (c *Cluster) Ask(ctx context.Context, broker int32, q kmsg.Request) (kmsg.Response, error) {
	n, err := c.needBroker(broker)
	if err != nil {
		return nil, err
	}
	return n.ask(ctx, q)
}

// ask sends a request as a client would, but without a connection.
func (n *Node) ask(ctx context.Context, q kmsg.Request) (kmsg.Response, error) {
	life := n.running()
	if life == nil || !n.up() {
		return nil, n.notRunning()
	}
	var resp kmsg.Response
	var err error
	if hung := n.unlessDiskHangs(ctx, func() { resp, err = life.Answer(ctx, q) }); hung != nil {
		return nil, hung
	}
	if ctx.Err() != nil && slices.ContainsFunc(n.cluster.nodes.brokers(), (*Node).hasSlowDisk) {
		return nil, n.cluster.withSlowDisks(kerr.RequestTimedOut) // The handler may have waited for a follower.
	}
	return resp, err
}
