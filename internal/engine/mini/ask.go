package mini

import (
	"context"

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
	return life.Answer(ctx, q)
}
