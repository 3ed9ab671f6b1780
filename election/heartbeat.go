package election

import (
	"errors"
	"time"

	"github.com/minikafka/minikafka/replication/fabric"
)

// live registers the broker and sends its heartbeats (BrokerLifecycleManager). If the
// controller does not know the broker's epoch, the broker registers again.
func (c *Client) live() {
	for c.register() {
		if !c.beat() {
			return
		}
	}
}

// register tries to register the broker until it succeeds or the client ends.
func (c *Client) register() bool {
	msg := &registerBroker{
		ID: c.cfg.BrokerID, Incarnation: c.cfg.Incarnation, PreviousEpoch: c.cfg.PreviousEpoch,
		Endpoints: c.cfg.Endpoints, Rack: c.cfg.Rack,
	}
	for {
		answer, again, err := c.askSoon(msg)
		switch {
		case err == nil:
			c.setLockedOut(false)
			epoch := answer.(int64)
			c.brokerEpoch.Store(epoch)
			if c.cfg.OnRegistered != nil {
				c.cfg.OnRegistered(epoch)
			}
			return true
		case again:
		case c.ctx.Err() != nil:
			return false
		default:
			c.cfg.Logger.Warn("the controller refused to register the broker", "error", err)
			c.setLockedOut(true)
			select {
			case <-time.After(c.cfg.Timing.HeartbeatInterval):
			case <-c.ctx.Done():
			}
		}
	}
}

func (c *Client) setLockedOut(lockedOut bool) {
	if c.cfg.Fabric != nil {
		c.cfg.Fabric.SetLockedOut(fabric.Broker(c.cfg.BrokerID), lockedOut)
	}
}

// beat sends heartbeats until the broker must register again, which it reports, or
// until there is nothing more to send.
func (c *Client) beat() (registerAgain bool) {
	timer := time.NewTimer(c.heartbeatInterval())
	defer timer.Stop()
	c.kick.ring()        // The first heartbeat is sent at once.
	ready := c.cfg.Ready // nil once the broker is ready
	for {
		select {
		case <-timer.C:
		case <-c.kick:
		case <-ready:
			ready = nil
		case <-c.ctx.Done():
			return false
		}
		msg := &heartbeat{Broker: c.cfg.BrokerID, Epoch: c.Epoch(), WantShutdown: c.shutdownCalls.Load() > 0}
		if ready == nil {
			msg.Applied = c.appliedIndex.Load()
		}
		answer, again, err := c.askSoon(msg)
		switch {
		case again:
			c.kick.ring() // The next controller needs a heartbeat now.
		case errors.Is(err, ErrStaleBrokerEpoch):
			c.cfg.Logger.Warn("the controller does not know the broker's epoch", "epoch", msg.Epoch, "error", err)
			return !msg.WantShutdown
		case answer == true:
			close(c.granted)
			return false
		case msg.WantShutdown:
			c.kick.clear() // A kick from before this heartbeat must not cut the shutdown short.
		}
		timer.Reset(c.heartbeatInterval())
	}
}

// hurriedInterval is the time between heartbeats after a second call of [Client.ControlledShutdown].
const hurriedInterval = 10 * time.Millisecond

func (c *Client) heartbeatInterval() time.Duration {
	interval := max(c.cfg.Timing.HeartbeatInterval, time.Millisecond)
	if c.shutdownCalls.Load() > 1 {
		return min(interval, hurriedInterval)
	}
	return interval
}
