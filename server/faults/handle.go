package faults

import (
	"fmt"
	"reflect"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// handled calls the fault's function.
func (p *plan) handled() (kmsg.Response, error) {
	outer := p.q.server
	inner := *outer
	p.q.server = &inner
	inner.Work = func(body kmsg.Request) (kmsg.Response, error) {
		q := *p.q
		q.Body = body
		answer, cut, err := run(&q, outer, p.later)
		p.cut = p.cut || cut
		return answer, err
	}
	var copies *sandbox
	if !p.trapped {
		nameTopics(reflect.ValueOf(p.q.Body).Elem(), outer.Topics)
		copies = &sandbox{server: outer, work: inner.Work, request: p.q.Body}
		p.q.Body = clone(p.q.Body)
		inner.Work = copies.carryOut
	}
	key, version := p.q.Body.Key(), p.q.Body.GetVersion()
	answer, err := detach(p.q, watchingClient(p.handle, outer.HungUp))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrClosed, err)
	case answer == nil:
		return nil, nil
	case answer.Key() != key:
		return nil, fmt.Errorf("%w: the fault's Handle responds to %s with %T: return the response type of that request",
			ErrClosed, kmsg.NameForKey(key), answer)
	}
	if copies != nil {
		answer = copies.release(answer)
	}
	answer.SetVersion(version)
	return answer, nil
}

// sandbox gives a user's Handle copies of the request and of the response, and notices what it changes. The
// originals share memory with the broker's logs, metadata and groups.
type sandbox struct {
	server  *Server
	work    func(kmsg.Request) (kmsg.Response, error)
	request kmsg.Request // as the client sent it

	mu sync.Mutex // guards response
	// response is the broker's latest response to the client's request, or nil.
	response kmsg.Response
}

// carryOut is [Request.Work].
func (s *sandbox) carryOut(body kmsg.Request) (kmsg.Response, error) {
	original := reflect.DeepEqual(body, s.request)
	if !original {
		s.changed(s.request)
		s.changed(body)
	}
	response, err := s.work(clone(body))
	if response == nil {
		return nil, err
	}
	if original {
		s.mu.Lock()
		s.response = response
		s.mu.Unlock()
	}
	return clone(response), err
}

// release returns the response for the client. If the Handle has changed nothing, that is the broker's own value.
func (s *sandbox) release(response kmsg.Response) kmsg.Response {
	s.mu.Lock()
	defer s.mu.Unlock()
	if reflect.DeepEqual(response, s.response) {
		return s.response
	}
	s.changed(s.request)
	return response
}

func (s *sandbox) changed(q kmsg.Request) {
	if s.server.Changed != nil {
		s.server.Changed(q)
	}
}

// clone returns a deep copy of a request or response. Unlike encoding and decoding, it keeps the fields that its
// version does not have, such as the names of topics.
func clone[T any](message T) T {
	unshare(reflect.ValueOf(&message).Elem())
	return message
}

// unshare replaces all that a value refers to with copies. It cannot reach unknown tagged fields.
func unshare(v reflect.Value) {
	kind := v.Kind()
	switch {
	case !v.CanSet():
	case kind == reflect.Struct:
		for i := range v.NumField() {
			unshare(v.Field(i))
		}
	case kind == reflect.Interface && !v.IsNil():
		own := reflect.New(v.Elem().Type()).Elem()
		own.Set(v.Elem())
		unshare(own)
		v.Set(own)
	case kind == reflect.Pointer && !v.IsNil():
		own := reflect.New(v.Type().Elem())
		own.Elem().Set(v.Elem())
		unshare(own.Elem())
		v.Set(own)
	case kind == reflect.Slice && !v.IsNil():
		own := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
		reflect.Copy(own, v)
		v.Set(own)
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return
		}
		for i := range own.Len() {
			unshare(own.Index(i))
		}
	}
}
