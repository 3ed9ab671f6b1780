package faults

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Request is one request of a client.
type Request struct {
	// Context ends with the connection or with the broker, and when the client hangs up.
	Context  context.Context
	Broker   int32 // the id of the broker
	ClientID string
	// Body is the decoded request. A [Fault.Handle] may change or replace it before it calls Work.
	Body kmsg.Request

	server *Server
}

// Work carries out the request, with the faults that were added after this one, and
// returns a copy of the answer, which may be changed. A Produce request with acks=0 has none.
// [Fault.Handle] must return an error of Work.
func (q *Request) Work() (kmsg.Response, error) { return q.server.Work(q.Body) }

// Server is what faults need of the server that received a request.
type Server struct {
	// Work carries out a request. An error closes the connection.
	Work   func(kmsg.Request) (kmsg.Response, error)
	Topics Topics
	// Wait returns after d, or when removed is closed; answered means that the work is
	// done. It fails when the connection or the broker ends.
	Wait func(d time.Duration, removed <-chan struct{}, answered bool) error
	// Fetched returns the partitions that a Fetch request is about, including those of
	// its session. Untold makes the session answer partitions again.
	Fetched func(*kmsg.FetchRequest) []kmsg.FetchRequestTopic
	Untold  func(session int32, topics []kmsg.FetchResponseTopic)
	// Shared returns the partitions that a ShareFetch request is about, including those of its
	// session. Unread keeps Work from reading partitions. Both are nil if sessions are not known.
	Shared func(*kmsg.ShareFetchRequest) []kmsg.ShareFetchRequestTopic
	Unread func([]kmsg.ShareFetchResponseTopic)
	// Changed is told of a request that a Handle has changed, or whose response it has changed or made up. It may be nil.
	Changed func(kmsg.Request)
	// HungUp reports whether the client has closed the connection. It may be nil.
	HungUp func() bool
	// Held is told for how long faults have held up a request, without the time of Work, and whether they close
	// its connection. It may be nil.
	Held func(held time.Duration, closed bool)
	// Ended is closed when the broker ends; nil if its end waits for no request.
	Ended <-chan struct{}
	// Finished is closed when the answer has been sent, or the request has ended without one.
	Finished <-chan struct{}
	// Holding is called before a delay, and before a user's function, which may take any time. It may be nil.
	Holding func()
}

func (s *Server) hold() {
	if s.Holding != nil {
		s.Holding()
	}
}

// Run carries out a request with the faults that apply to it. cut means that only a
// part of the answer is to be sent. An error closes the connection.
func (s *Set) Run(q *Request, server *Server) (answer kmsg.Response, cut bool, err error) {
	if server.Held == nil {
		return run(q, server, s.current())
	}
	var worked atomic.Int64 // A Handle may call Work from any goroutine.
	timed := *server
	timed.Work = func(body kmsg.Request) (kmsg.Response, error) {
		began := time.Now()
		defer func() { worked.Add(int64(time.Since(began))) }()
		return server.Work(body)
	}
	began := time.Now()
	answer, cut, err = run(q, &timed, s.current())
	server.Held(time.Since(began)-time.Duration(worked.Load()), cut || errors.Is(err, ErrClosed))
	return answer, cut, err
}

func run(q *Request, server *Server, faults []*installed) (answer kmsg.Response, cut bool, err error) {
	q.server = server
	p := newPlan(q, faults)
	for _, f := range p.applied {
		if err := p.wait(f, f.DelayRequest, false); err != nil {
			return nil, false, err
		}
	}
	if p.end == CloseBeforeWork {
		return nil, false, ErrClosed
	}
	if answer, err = p.answer(); err != nil {
		return nil, false, err
	}
	for _, f := range p.applied {
		if err := p.wait(f, f.DelayAnswer, true); err != nil {
			return nil, false, err
		}
	}
	if p.end == LoseAnswer {
		return nil, false, ErrClosed
	}
	return answer, p.cut || p.end == CutAnswer, nil
}

// plan is what faults do to one request.
type plan struct {
	q       *Request
	applied []*installed
	later   []*installed // those after the last that applied
	end     Effect       // how the connection ends, if it does
	handle  func(*Request) (kmsg.Response, error)
	trapped bool         // handle is that of a trap, which changes nothing in place
	cut     bool         // a later fault cuts the answer
	open    kmsg.Request // the part of the request that no fault has failed yet; nil if there is none
	after   bool         // errors are answered after the work
	errs    []kmsg.Response
	whole   kmsg.Response // the answer if the whole request fails
	marks   []*installed  // set their errors in the entries of the answer
}

// newPlan asks the faults in their order, until one closes the connection, has a
// function that answers, or leaves nothing that could fail.
func newPlan(q *Request, faults []*installed) *plan {
	body := withSession(q)
	p := &plan{q: q, open: body}
	for i, f := range faults {
		if p.open == nil || p.end != "" || p.handle != nil {
			break
		}
		if !f.considers(q) || f.fails() && p.fails() && p.after != (f.Effect == ErrorAfterWork) {
			continue
		}
		of := body
		if f.fails() {
			of = p.open
		}
		found := f.find(of, q.server.Topics)
		if found == nil {
			continue
		}
		if !f.matches(q) || !f.take(q) {
			continue
		}
		p.apply(f, found)
		p.later = faults[i+1:]
	}
	if len(p.applied) > 0 {
		excuseOutdone(q, body, faults)
	}
	return p
}

// excuseOutdone notes the faults that match a request, but were not asked because an earlier one has taken it.
// It calls no Match, which could count its calls.
func excuseOutdone(q *Request, body kmsg.Request, faults []*installed) {
	for _, f := range faults {
		if f.check == nil && f.Match == nil && f.handle.IsIdle() && f.considers(q) && f.find(body, q.server.Topics) != nil {
			f.handle.Excuse()
		}
	}
}

// withSession returns a request with the partitions that only its session names.
func withSession(q *Request) kmsg.Request {
	switch body := q.Body.(type) {
	case *kmsg.FetchRequest:
		all := *body
		all.Topics = q.server.Fetched(body)
		return &all
	case *kmsg.ShareFetchRequest:
		if q.server.Shared != nil {
			all := *body
			all.Topics = q.server.Shared(body)
			return &all
		}
	}
	return q.Body
}

func (p *plan) apply(f *installed, found *found) {
	p.applied = append(p.applied, f)
	if !f.fails() {
		p.end, p.handle = f.Effect, f.guardedHandle()
		p.trapped = f.handle.isTrap()
		return
	}
	p.after = f.Effect == ErrorAfterWork
	p.open = found.rest
	switch {
	case found.mark != nil:
		p.marks = append(p.marks, found.mark)
	case found.whole:
		p.whole = found.errs
	default:
		p.errs = append(p.errs, found.errs)
	}
}

// fails reports whether any part of the request fails.
func (p *plan) fails() bool { return p.whole != nil || len(p.errs)+len(p.marks) > 0 }

func (p *plan) wait(f *installed, d time.Duration, answered bool) error {
	if d == 0 {
		return nil
	}
	p.q.server.hold()
	return p.q.server.Wait(d, f.handle.removed, answered)
}

// answer carries out what does not fail, and makes the answer.
func (p *plan) answer() (answer kmsg.Response, err error) {
	if body := p.todo(); p.handle != nil {
		if body != nil {
			p.q.Body = body
		}
		p.q.server.hold()
		answer, err = p.handled()
	} else if body != nil {
		answer, err = p.q.server.Work(body)
	}
	if err != nil || !p.fails() {
		return answer, err
	}
	if q, is := p.q.Body.(*kmsg.ProduceRequest); is && q.Acks == 0 {
		return nil, ErrClosed // as Kafka does, for want of an answer
	}
	if p.whole != nil {
		return p.whole, nil
	}
	if p.handle != nil && answer == nil {
		return nil, nil
	}
	return p.withErrors(answer), nil
}

// withErrors puts the errors of parts of the request into the answer to the rest of it.
func (p *plan) withErrors(answer kmsg.Response) kmsg.Response {
	if answer == nil {
		answer, p.errs = p.errs[0], p.errs[1:]
	}
	answer.SetVersion(p.q.Body.GetVersion())
	if code := codeOf(reflect.ValueOf(answer).Elem()); code.IsValid() && code.Int() != 0 {
		return answer // without entries
	}
	for _, errs := range p.errs {
		merge(answer, errs)
	}
	for _, f := range p.marks {
		markEntries(f, reflect.ValueOf(answer).Elem(), entity{partition: -1}, 0, p.q.server.Topics)
	}
	if fetched, is := answer.(*kmsg.FetchResponse); is {
		// The next answer of the session has what the errors replaced.
		for _, errs := range p.errs {
			p.q.server.Untold(fetched.SessionID, errs.(*kmsg.FetchResponse).Topics)
		}
	}
	return answer
}

// todo returns the request that is to be carried out, nil for none.
func (p *plan) todo() kmsg.Request {
	body := p.q.Body
	if !p.fails() || p.after {
		return body
	}
	if p.whole != nil {
		return nil
	}
	switch q := body.(type) {
	case *kmsg.FetchRequest:
		// Reading changes nothing, and keeps the session up to date. Errors are answered
		// at once.
		now := *q
		now.MaxWaitMillis = 0
		return &now
	case *kmsg.ShareFetchRequest:
		return p.shareFetch(q)
	case *kmsg.ShareAcknowledgeRequest:
		// The session continues, or ends, even if every topic fails.
		if p.open == nil {
			rest := *q
			rest.Topics = nil
			return &rest
		}
	case *kmsg.MetadataRequest:
		// The answer has the brokers even if every topic fails.
		if len(p.marks) > 0 {
			return q
		}
		rest := *q
		rest.Version = max(1, q.Version) // an empty list means all topics in version 0
		rest.Topics = []kmsg.MetadataRequestTopic{}
		if open, is := p.open.(*kmsg.MetadataRequest); is {
			rest.Topics = slices.Clip(open.Topics)
		}
		return &rest
	}
	return p.open
}
