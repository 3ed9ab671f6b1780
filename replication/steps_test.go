package replication_test

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/replication/fabric"
)

// The helpers of this file need virtual time. Broker 0 leads, unless a test elects another.

// rules runs each test in virtual time, under the rule that it checks.
func rules(t *testing.T, tests map[string]func(c *cluster), options ...option) {
	t.Parallel()
	for rule, test := range tests {
		t.Run(rule, func(t *testing.T) {
			t.Parallel()
			inBubble(t, func(_ *testing.T, c *cluster) { test(c) }, options...)
		})
	}
}

// want compares two values as they are printed.
func (c *cluster) want(what string, got, want any) {
	c.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		c.t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// wantResult checks what a request would get if its timeout ended now.
func (c *cluster) wantResult(p *replication.Pending, offset int64, want error) {
	c.t.Helper()
	synctest.Wait()
	if a, err := p.Result(); a.Base != offset || !errors.Is(err, want) {
		c.t.Errorf("the append has offset %d and error %v, want %d and %v", a.Base, err, offset, want)
	}
}

// stateOf returns the state of a replica when nothing is left to do at this instant.
func (c *cluster) stateOf(id int32) replication.State {
	c.t.Helper()
	synctest.Wait()
	return c.replica(id).State()
}

// assign changes the metadata within the leader epoch, and publishes it.
func (c *cluster) assign(change func(*replication.Assignment)) {
	synctest.Wait()
	c.change(change)
	c.publish()
	synctest.Wait()
}

func (c *cluster) setISR(isr ...int32) { c.assign(func(a *replication.Assignment) { a.ISR = isr }) }

func (c *cluster) configure(s replication.Settings) {
	c.assign(func(a *replication.Assignment) { a.Settings = s })
}

// fence fences a broker that keeps running. Unfencing publishes metadata in which no partition has changed.
func (c *cluster) fence(id int32) (unfence func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.epochs, id)
	return func() {
		c.mu.Lock()
		c.epochs[id] = c.brokers[id].epoch.Load()
		c.mu.Unlock()
		c.brokers[0].manager.Apply(nil, nil, c)
	}
}

// cutOff keeps the messages of broker 0 from a follower.
func (c *cluster) cutOff(follower int32) {
	synctest.Wait()
	c.fabric.Cut(fabric.Broker(0), fabric.Broker(follower))
}

func (c *cluster) delay(follower int32, d time.Duration) {
	synctest.Wait()
	c.fabric.Delay(fabric.Broker(0), fabric.Broker(follower), d, 0)
}

// slowDisk makes each write of a broker take a while.
func (c *cluster) slowDisk(id int32, d time.Duration) {
	synctest.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.disk = func(broker int32) error {
		if broker == id {
			time.Sleep(d)
		}
		return nil
	}
}

// send queues one record with acks=all.
func (c *cluster) send(value string) *replication.Pending {
	c.t.Helper()
	p := c.queue(c.batch(plain(), value))
	synctest.Wait()
	return p
}

// withhold runs a step, and keeps broker 0 from getting the responses that broker 1 gives during it.
func (c *cluster) withhold(step func()) (deliver func()) {
	synctest.Wait()
	late := make(chan struct{})
	c.brokers[0].late.Store(&late)
	step()
	synctest.Wait()
	c.brokers[0].late.Store(nil)
	return func() { close(late) }
}
