package election

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/replication/fabric"
)

// Client connects a broker to the active controller: it registers the broker, sends
// its heartbeats, follows the metadata and forwards commands (Kafka's
// BrokerLifecycleManager, BrokerMetadataPublisher and ForwardingManager).
type Client struct {
	cfg    ClientConfig
	ctx    context.Context // ends with Stop, or when the node leaves the fabric
	cancel context.CancelFunc
	wg     sync.WaitGroup

	kick     bell // asks for a heartbeat now
	unfenced chan struct{}
	granted  chan struct{} // closed when the controlled shutdown is granted

	found    notify.Notifier // active was set
	newImage notify.Notifier // image was replaced
	applied  notify.Notifier // appliedIndex has grown

	brokerEpoch   atomic.Int64
	image         atomic.Pointer[Image]
	appliedIndex  atomic.Uint64
	shutdownCalls atomic.Int32 // counts the calls of ControlledShutdown

	mu     sync.Mutex // guards active
	active *target    // the active controller; nil while locate looks for it
}

// target is a controller that said it is the active one. ctx ends when the client
// abandons it, which also ends all requests to it.
type target struct {
	node    fabric.Node
	ctx     context.Context
	abandon context.CancelFunc
}

// StartClient starts a client. It ends with Stop, or when the node leaves the fabric.
func StartClient(cfg ClientConfig) *Client {
	c := &Client{cfg: cfg, kick: make(bell, 1), unfenced: make(chan struct{}), granted: make(chan struct{})}
	c.brokerEpoch.Store(-1)
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.wg.Go(c.locate)
	c.wg.Go(c.live)
	c.wg.Go(c.pull)
	return c
}

// Stop ends the client without a word to the controller.
func (c *Client) Stop() {
	c.mu.Lock()
	c.cancel() // Under the lock, so that abandon starts no goroutine afterwards.
	c.mu.Unlock()
	c.wg.Wait()
}

// locate asks all controllers and takes the first one that answers that it is active.
// Questions to the others wait, also while a controller cannot be reached.
func (c *Client) locate() {
	ctx, cancel := context.WithCancel(c.ctx)
	defer cancel()
	var wg sync.WaitGroup
	for _, id := range c.cfg.Controllers {
		wg.Go(func() {
			for ctx.Err() == nil {
				_, err := c.cfg.Call.Call(ctx, fabric.Controller(id), &findActive{})
				if errors.Is(err, fabric.ErrLeft) {
					c.cancel()
				}
				if err == nil {
					c.take(fabric.Controller(id))
					cancel()
				}
			}
		})
	}
	wg.Wait()
}

func (c *Client) take(controller fabric.Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.active == nil {
		c.active = &target{node: controller}
		c.active.ctx, c.active.abandon = context.WithCancel(c.ctx)
		c.found.Signal()
	}
}

// abandon makes the client look for the active controller again.
func (c *Client) abandon(t *target) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t.abandon()
	if c.active == t && c.ctx.Err() == nil {
		c.active = nil
		c.wg.Go(c.locate)
	}
}

// current waits until the active controller is known.
func (c *Client) current(ctx context.Context) (*target, error) {
	for {
		found := c.found.Next()
		c.mu.Lock()
		t := c.active
		c.mu.Unlock()
		if t != nil {
			return t, nil
		}
		if err := c.wait(ctx, found); err != nil {
			return nil, err
		}
	}
}

// ask sends a message to the active controller once. If again is set, the controller
// did not answer and was abandoned, and the message may or may not have taken effect.
// Otherwise err is the controller's, ctx's, or fabric.ErrLeft.
func (c *Client) ask(ctx context.Context, msg any) (answer any, again bool, err error) {
	t, err := c.current(ctx)
	if err != nil {
		return nil, false, err
	}
	callCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(t.ctx, cancel)()
	answer, err = c.cfg.Call.Call(callCtx, t.node, msg)
	switch {
	case err == nil:
		return answer, false, nil
	case errors.Is(err, fabric.ErrLeft) || c.ctx.Err() != nil:
		c.cancel()
		return nil, false, fabric.ErrLeft
	case ctx.Err() != nil:
		return nil, false, ctx.Err()
	case t.ctx.Err() != nil, errors.Is(err, fabric.ErrReset), errors.Is(err, errNotActive), errors.Is(err, errDeposed):
		c.abandon(t)
		return nil, true, err
	}
	return answer, false, err
}

// request sends a message until an active controller answers it.
func (c *Client) request(ctx context.Context, msg any) (any, error) {
	for {
		if answer, again, err := c.ask(ctx, msg); !again {
			return answer, err
		}
	}
}

// askSoon is ask for messages that are answered at once. An impaired controller that takes
// longer is abandoned.
func (c *Client) askSoon(msg any) (answer any, again bool, err error) {
	t, err := c.current(c.ctx)
	if err != nil {
		return nil, false, err
	}
	impaired := func() bool { return c.impaired(t.node, fabric.Broker(c.cfg.BrokerID)) }
	defer afterFault(c.cfg.Timing.SessionTimeout/2, impaired, func() { c.abandon(t) })()
	return c.ask(c.ctx, msg)
}

func (c *Client) impaired(controller, peer fabric.Node) bool {
	return c.cfg.Fabric == nil || c.cfg.Fabric.Impaired(controller, peer)
}

// mayLackController reports whether the active controller is unknown, or a fault may keep it from deciding.
func (c *Client) mayLackController() bool {
	c.mu.Lock()
	t := c.active
	c.mu.Unlock()
	if t == nil || c.impaired(t.node, fabric.Broker(c.cfg.BrokerID)) {
		return true
	}
	return slices.ContainsFunc(c.cfg.Controllers, func(id int32) bool { return c.impaired(fabric.Controller(id), t.node) })
}

// Do sends a command to the active controller and returns its result once it is
// applied. Without an active controller it returns ErrTimedOut after
// Timing.ForwardTimeout.
func (c *Client) Do(ctx context.Context, cmd Command) (any, error) {
	if create, ok := cmd.(*CreateTopics); ok {
		cmd = create.withIDs()
	}
	limited, cancel := context.WithCancel(ctx)
	defer cancel()
	defer afterFault(c.cfg.Timing.ForwardTimeout, c.mayLackController, cancel)()
	answer, err := c.request(limited, cmd)
	if errors.Is(err, context.Canceled) && limited.Err() != nil && ctx.Err() == nil {
		return nil, fmt.Errorf("%w: %v", ErrTimedOut, c.cfg.Timing.ForwardTimeout)
	}
	return answer, err
}

// Image is the newest image that the client has received; nil before the first one.
func (c *Client) Image() *Image { return c.image.Load() }

// Epoch is the broker epoch, -1 before registration.
func (c *Client) Epoch() int64 { return c.brokerEpoch.Load() }

// Unfenced is closed once the broker has applied an image in which it is unfenced.
func (c *Client) Unfenced() <-chan struct{} { return c.unfenced }

// Changed is closed when Image is next replaced, before OnImage is called.
func (c *Client) Changed() <-chan struct{} { return c.newImage.Next() }

// CatchUp returns when the broker has applied the metadata that is current at the time
// of the call. Its errors are WaitFor's.
func (c *Client) CatchUp(ctx context.Context) error {
	// Broker -1: this request must not acknowledge an image.
	answer, err := c.request(ctx, &pullImage{Broker: -1})
	if err != nil {
		return err
	}
	return c.WaitFor(ctx, answer.(*Image).Index)
}

// WaitFor returns when the broker has applied an image with this index or a higher one.
// Its errors are ctx's, and fabric.ErrLeft if the client or its node has stopped.
func (c *Client) WaitFor(ctx context.Context, index uint64) error {
	for {
		applied := c.applied.Next()
		if c.appliedIndex.Load() >= index {
			return nil
		}
		if err := c.wait(ctx, applied); err != nil {
			return err
		}
	}
}

// ControlledShutdown asks the controller to move leaderships away from the broker. It
// returns when the controller grants the shutdown, or when ctx ends. If there are leaderships, that takes
// until the next heartbeat, as in Kafka. A caller who cannot wait that long calls again, which speeds up the heartbeats.
func (c *Client) ControlledShutdown(ctx context.Context) error {
	c.shutdownCalls.Add(1)
	c.kick.ring()
	return c.wait(ctx, c.granted)
}

// wait waits for a channel, ctx, or the end of the client.
func (c *Client) wait(ctx context.Context, ch <-chan struct{}) error {
	select {
	case <-ch:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-c.ctx.Done():
		return fabric.ErrLeft
	}
}

// bell wakes one goroutine, now or when it next waits. It has room for one.
type bell chan struct{}

func (b bell) ring() {
	select {
	case b <- struct{}{}:
	default:
	}
}

func (b bell) clear() {
	select {
	case <-b:
	default:
	}
}
