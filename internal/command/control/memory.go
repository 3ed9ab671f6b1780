package control

import (
	"bytes"
	"fmt"
	"runtime"

	"github.com/minikafka/minikafka/internal/base/limits"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	// stepBytes is how much memory a request takes at a time. Its first step is free, so a small request never waits.
	stepBytes = 64 << 10
	// sharedBytes is the room in which requests grow side by side.
	sharedBytes = 64 << 20
)

var errLargeRequest = fmt.Errorf("%w: pass fewer records at a time, or expect their number with TOPIC=N",
	limits.TooLarge("the request to the cluster", limits.RequestBytes))

// sizeOf returns what some JSON counts towards the limits. Tiny objects and elements count more than their text, because
// even {} becomes a whole struct.
func sizeOf(text []byte) int {
	const objectBytes, elementBytes = 56, 24
	return max(len(text), objectBytes*bytes.Count(text, []byte("{")), elementBytes*bytes.Count(text, []byte(",")))
}

// memory limits the size of all requests of a socket together. A request does not announce its size, so two that each had
// half of one room could wait for each other. Therefore one request at a time may leave the shared room, and grow to maxBytes.
type memory struct {
	shared   chan struct{} // has an element for each step in use
	alone    chan struct{} // has an element while a request has left the shared room
	maxBytes int
}

func newMemory(shared, maxBytes int) memory {
	return memory{make(chan struct{}, shared/stepBytes), make(chan struct{}, 1), maxBytes}
}

// claim is the memory that one request has taken.
type claim struct {
	memory
	closed       <-chan struct{} // ends its waits
	bytes, steps int
	isAlone      bool
}

// grow waits until the request has room for further bytes.
func (c *claim) grow(further int) error {
	c.bytes += further
	if c.bytes > c.maxBytes {
		return errLargeRequest
	}
	for !c.isAlone && c.bytes > (c.steps+1)*stepBytes {
		select {
		case c.shared <- struct{}{}: // The shared room comes first.
			c.steps++
			continue
		default:
		}
		select {
		case c.shared <- struct{}{}:
			c.steps++
		case c.alone <- struct{}{}:
			c.releaseSteps()
			c.isAlone = true
		case <-c.closed:
			return cluster.ErrClosed
		}
	}
	return nil
}

func (c *claim) releaseSteps() {
	for ; c.steps > 0; c.steps-- {
		<-c.shared
	}
}

// release is called when nothing refers to the request any more.
func (c *claim) release() {
	c.releaseSteps()
	if c.isAlone {
		runtime.GC() // Otherwise the next large request would add to this one.
		<-c.alone
	}
}
