package faults

import (
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Trap adds a fault for an accident. It has no number, is not listed, and also applies to
// the records that a cluster writes without a client.
// With first, it is asked before all other faults.
func (s *Set) Trap(f Fault, first bool) (*Handle, error) { return s.install([]Fault{f}, true, first) }

func (h *Handle) isTrap() bool { return h.id == 0 }

// RunTraps is [Set.Run] for a request that has no client.
func (s *Set) RunTraps(q *Request, server *Server) (kmsg.Response, error) {
	traps := slices.DeleteFunc(slices.Clone(s.current()), func(f *installed) bool { return !f.handle.isTrap() })
	answer, _, err := run(q, server, traps)
	return answer, err
}

// Finished is closed when the answer has been sent, or the request has ended without one. It is not for users.
func (q *Request) Finished() <-chan struct{} { return q.server.Finished }

// TopicName returns the name of a topic that the request gives by name or by id. It is not for users.
func (q *Request) TopicName(name string, id [16]byte) string {
	name, _, _ = q.server.Topics(name, id)
	return name
}

// Coordinated returns the group and the transactional id that the request is about. Each is
// "" if there is none. It is not for users.
func (q *Request) Coordinated() (group, transactionalID string) {
	if f, is := q.Body.(*kmsg.OffsetFetchRequest); is && len(f.Groups) > 0 {
		return f.Groups[0].Group, ""
	}
	e := entity{}.with(reflect.ValueOf(q.Body).Elem(), q.server.Topics, false)
	return e.group, e.txn
}
