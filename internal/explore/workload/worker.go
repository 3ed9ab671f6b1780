package workload

import (
	"cmp"
	"fmt"
	"time"

	"github.com/minikafka/minikafka/internal/audit/callsite"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/explore/places"
	"github.com/minikafka/minikafka/server/cluster"
)

// open starts the code, unless that has happened before. It does not wait for the start to return.
func (r *Run) open() {
	if r.places != nil {
		return
	}
	r.opened = time.Now()
	labelled := make(chan func() []string)
	go func() {
		labelled <- places.Follow()
		r.work()
	}()
	r.places = <-labelled
	if process, is := r.Code.(Process); is {
		r.places = process.Places
	}
}

// work makes all calls of the code. Package places knows its name.
func (r *Run) work() {
	err := error(&Crash{Message: "its goroutine was ended, as by t.Fatal"})
	defer func() {
		if value := recover(); value != nil {
			err = &Crash{Message: fmt.Sprint("panic: ", value), Stack: callsite.OfPanic()}
		}
		if _, is := r.Code.(Process); !is {
			err = cmp.Or(err, CutOff(r.Cluster))
		}
		r.Ended(err)
	}()
	if failure := r.Code.Open(r.ctx, r.books); failure != nil {
		err = failure
		return
	}
	for call := r.nextCall(); call != nil; call = r.nextCall() {
		r.Code.Send(call)
	}
	err = r.Code.Close()
}

// nextCall waits for the next call. It returns nil for the close.
func (r *Run) nextCall() []Record {
	for r.ctx.Err() == nil {
		if call, isClosing := r.take(); call != nil || isClosing {
			return call
		}
		select {
		case <-r.asked:
		case <-r.ctx.Done():
		}
	}
	return nil
}

// follow notes which records are stored. Results do not show that, because much code reports one only during its next call,
// or before it has sent the record.
func (r *Run) follow() {
	reading := cluster.Reading{Topic: r.Topic, Follow: true}
	for r.ctx.Err() == nil {
		some, err := r.Cluster.Read(&reading)
		if err != nil { // The partition has no leader.
			notify.Sleep(r.ctx, 100*time.Millisecond)
		}
		for i := range some {
			r.noteStored(&some[i])
		}
	}
}
