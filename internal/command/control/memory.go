package control

import (
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"reflect"
	"runtime"

	"github.com/minikafka/minikafka/internal/base/limits"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	// stepBytes is how much memory a request takes at a time. Its first step is free, so a small request never waits.
	stepBytes = 64 << 10
	// sharedBytes is the room in which requests grow side by side.
	sharedBytes = 64 << 20
	// maxExpectedHeaders limits the headers of one record, which take their memory before they are counted.
	maxExpectedHeaders = 1_000_000
)

var errLargeRequest = fmt.Errorf("%w: pass fewer records at a time, or expect their number with TOPIC=N",
	limits.TooLarge("the request to the cluster", limits.RequestBytes))

// countValues makes a decoder call grow for each value, because even {} or null becomes a whole struct.
func countValues(grow func(bytes int) error) jsonv2.Options {
	count := jsonv2.UnmarshalFromFunc(func(_ *jsontext.Decoder, value any) error {
		return cmp.Or(grow(int(reflect.TypeOf(value).Elem().Size())), errors.ErrUnsupported) // which leaves the value to the decoder
	})
	return jsonv2.JoinOptions(jsonv2.WithUnmarshalers(count), json.ReportErrorsWithLegacySemantics(false)) // The first error must end it.
}

// makeRoom calls grow for packed records, and returns their number. They count less than their size, because their slice never grows.
func makeRoom(packed []byte, grow func(bytes int) error) (count int, err error) {
	const recordBytes, headerBytes = 40, 16
	headers := 0
	err = unpack(packed, maxExpectedHeaders, func(r Found) {
		count++
		headers += len(r.Headers)
	})
	return count, cmp.Or(err, grow(count*recordBytes+headers*headerBytes))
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
