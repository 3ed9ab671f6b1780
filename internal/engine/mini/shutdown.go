package mini

import (
	"context"
	"errors"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/protocol/network"
)

// shutDown ends a broker cleanly. The broker gives up its leaderships, and refuses requests for them until its next
// heartbeat. That heartbeat comes early if the clock stands still, if the cluster closes, or if half of the time limit
// for waits has passed.
func (c *Cluster) shutDown(ctx context.Context, b *liveBroker) error {
	if b.ControlledShutdown {
		patient, cancel := context.WithTimeout(ctx, c.stage.Patience/2)
		defer cancel()
		// Each further request to move the leaderships, also that of Shutdown, sends a heartbeat at once.
		closing := c.stage.Closing
		for c.askToStop(patient, b, closing) {
			if notify.Closed(closing) {
				closing = nil
			}
		}
	}
	return b.Shutdown(ctx)
}

// askToStop asks the controller to move a broker's leaderships, and waits until the broker may stop or ctx ends.
// If the clock stands still before that, or closing is closed, it reports that the caller must ask again.
func (c *Cluster) askToStop(ctx context.Context, b *liveBroker, closing <-chan struct{}) (askAgain bool) {
	asking, interrupt := context.WithCancel(ctx)
	defer interrupt()
	flooded := c.traffic.watch()
	go func() {
		select {
		case <-flooded:
		case <-closing:
		case <-asking.Done():
		}
		interrupt()
	}()
	if network.InBubble() {
		go func() {
			if c.bubbleStaysBusy(asking) {
				interrupt()
			}
		}()
	}
	return errors.Is(b.MoveLeaderships(asking), context.Canceled) && ctx.Err() == nil
}
