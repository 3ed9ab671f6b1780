package inject

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/notify"
)

// SlowResponse is how long a response takes that is late, but within the timeouts of all clients.
const SlowResponse = time.Second

// HoldsRequest reports whether a request of the program is held. At a moment after the start there is none at first.
func (s *Steps) HoldsRequest() bool { return s.request != nil }

// NoteHeld notes that the held request gets no response for now, if there is one.
func (s *Steps) NoteHeld() {
	if s.HoldsRequest() {
		s.Note(s.env.Point + " was held back")
	}
}

// WithholdResponse is the fault that the held request gets no response while the program goes on.
func (s *Steps) WithholdResponse() {
	if s.HoldsRequest() {
		s.NoteHeld()
		s.happened.Store(true)
	}
}

// WithholdAllResponses is the fault that no request of the program gets a response for a time.
func (s *Steps) WithholdAllResponses(d time.Duration) {
	s.gate.holdAll(false)
	s.NoteHeld()
	s.fault(fmt.Sprint("the program got no responses for ", d))
	s.Sleep(d)
}

// HoldFetchesLongest holds all further requests until the accident resumes. Fetches then wait for another [SlowResponse].
func (s *Steps) HoldFetchesLongest() { s.gate.holdAll(true) }

// StoreRequest lets the broker carry out the held request. The response is still held.
func (s *Steps) StoreRequest() {
	_, _ = s.request.serve() // the program gets the result, if it lives to see it
}

// Expect holds the next request of the program that matches.
func (s *Steps) Expect(matches func(kmsg.Request) bool) *Expectation {
	x := &Expectation{matches: matches, arrived: make(chan *heldRequest, 1)}
	s.gate.expect(x)
	return x
}

// Receive waits for an expected request, and reports whether it has come. It is the held request then.
func (s *Steps) Receive(x *Expectation, within time.Duration) bool {
	if !s.HoldsRequest() {
		select {
		case s.request = <-x.arrived:
		case <-time.After(within):
		case <-s.ctx.Done():
		}
	}
	return s.HoldsRequest()
}

// holdNext holds the next request that matches, and reports whether it has come in time. Otherwise nothing is held.
func (s *Steps) holdNext(matches func(kmsg.Request) bool, within time.Duration) bool {
	if !s.Receive(s.Expect(matches), within) {
		s.gate.open(false)
	}
	return s.HoldsRequest()
}

// Resume lets the held requests and the held input continue. The accident may hold further requests afterwards.
func (s *Steps) Resume() { s.letGo(false) }

// Drop is like Resume, but the held requests end without a response.
func (s *Steps) Drop() { s.letGo(true) }

func (s *Steps) letGo(drop bool) {
	if !notify.Closed(s.resumed) {
		s.releaseFirstCall()
		if s.env.HoldsInput {
			s.env.Command.Input.WritePending()
		}
		close(s.resumed)
	}
	s.gate.open(drop)
	s.request = nil
}
