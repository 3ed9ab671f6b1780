package kfake

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// Fault fails the requests that match all its fields. An empty field matches every request.
type Fault struct {
	Keys  []kmsg.Key
	Nodes []int32

	Topic      string
	TopicID    [16]byte
	Partitions []int32
	Group      string
	TxnID      string
	// TopLevel fails the whole request, and not only the parts that match.
	TopLevel bool
	// Resource is anything else that a request names, such as a resource of configs.
	Resource string

	// Err is the answer, by default UNKNOWN_SERVER_ERROR. With REQUEST_TIMED_OUT and
	// NOT_ENOUGH_REPLICAS_AFTER_APPEND, the request is carried out all the same.
	Err *kerr.Error
	// Count is the number of requests to fail: 0 means one, and -1 all.
	Count int
	// When is asked last. It must be safe for concurrent use.
	When func(kmsg.Request) bool
	// Observe only counts the requests.
	Observe bool
}

// FaultHandle stands for the faults of one call of [Cluster.Fault].
type FaultHandle struct {
	cluster *Cluster
	handle  *faults.Handle // nil without faults
}

// Fault makes requests fail from now on. Control functions see a request first. It panics if
// a fault is invalid, as with a key that no broker serves.
func (c *Cluster) Fault(all ...Fault) *FaultHandle {
	if len(all) == 0 {
		return &FaultHandle{cluster: c}
	}
	var own []faults.Fault
	for _, f := range all {
		own = append(own, f.translate())
	}
	// The cluster's own method would refuse the id of a node that is added later.
	h, err := c.cluster.Stage().Faults.Add(own...)
	if err != nil {
		panic(err)
	}
	return &FaultHandle{c, h}
}

func (f Fault) translate() faults.Fault {
	own := faults.Fault{
		Brokers: f.Nodes, Topic: f.Topic, TopicID: f.TopicID, Partitions: f.Partitions, Group: f.Group,
		TransactionalID: f.TxnID, Resource: f.Resource, Match: f.When, Count: max(f.Count, faults.Always),
	}
	for _, key := range f.Keys {
		own.APIs = append(own.APIs, strconv.Itoa(int(key)))
	}
	if f.Observe {
		own.Effect = faults.Observe
		return own
	}
	code := cmp.Or(f.Err, kerr.UnknownServerError).Code
	own.Error = strconv.Itoa(int(code))
	own.TopLevel = f.TopLevel
	if slices.Contains([]int16{kerr.RequestTimedOut.Code, kerr.NotEnoughReplicasAfterAppend.Code}, code) {
		own.Effect = faults.ErrorAfterWork
	}
	return own
}

// Hits is the number of requests that the faults have met.
func (h *FaultHandle) Hits() int {
	if h.handle == nil {
		return 0
	}
	return h.handle.Hits()
}

// Wait waits until the faults have met n requests, or ctx ends.
func (h *FaultHandle) Wait(ctx context.Context, n int) error {
	return h.cluster.wait(ctx, func() bool { return h.Hits() >= n })
}

// Remove ends the faults.
func (h *FaultHandle) Remove() {
	if h.handle != nil {
		h.handle.Remove()
	}
}

// wait is the cluster's Wait, with ctx in the place of its time limit.
func (c *Cluster) wait(ctx context.Context, cond func() bool) error {
	for {
		met := false
		err := c.cluster.Wait("a condition", func() bool {
			met = cond()
			return met || ctx.Err() != nil
		})
		switch {
		case met:
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, cluster.ErrClosed):
			return err
		}
	}
}
