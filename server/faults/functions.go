package faults

import (
	"fmt"
	"reflect"
	"runtime/debug"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file calls the functions of a user's fault.

// matches asks [Fault.Match], if there is one.
func (f *installed) matches(q *Request) bool {
	if f.Match == nil {
		return true
	}
	q.server.hold()
	if !f.handle.isTrap() {
		defer f.handle.notePanic()
		nameTopics(reflect.ValueOf(q.Body).Elem(), q.server.Topics)
	}
	return f.Match(q.Body)
}

// guardedHandle returns [Fault.Handle] as it is called, or nil.
func (f *installed) guardedHandle() func(*Request) (kmsg.Response, error) {
	if f.Handle == nil || f.handle.isTrap() {
		return f.Handle
	}
	return func(q *Request) (kmsg.Response, error) {
		defer f.handle.notePanic()
		return f.Handle(q)
	}
}

// notePanic must be deferred. The panic goes on, and ends the connection.
func (h *Handle) notePanic() {
	if cause := recover(); cause != nil {
		h.panic.CompareAndSwap(nil, new(fmt.Sprintf("%v\n%s", cause, debug.Stack())))
		panic(cause)
	}
}

// Panic returns the first panic in a Match or a Handle of the faults, with its stack, or "". It is not for users.
func (h *Handle) Panic() string {
	if text := h.panic.Load(); text != nil {
		return *text
	}
	return ""
}

// nameTopics adds the names of the topics that a struct of a request gives only by their ids. Its version has no such names,
// so nothing reads them but a user's function. It leaves an optional name as it is, because there the client has had the choice.
func nameTopics(v reflect.Value, topics Topics) {
	name, id := v.FieldByName("Topic"), v.FieldByName("TopicID")
	if name.Kind() == reflect.String && name.String() == "" && id.IsValid() {
		if id, is := id.Interface().([16]byte); is && id != [16]byte{} {
			found, _, _ := topics("", id)
			name.SetString(found)
		}
		return
	}
	for _, field := range v.Fields() {
		if field.Kind() == reflect.Slice && field.Type().Elem().Kind() == reflect.Struct {
			for i := range field.Len() {
				nameTopics(field.Index(i), topics)
			}
		}
	}
}
