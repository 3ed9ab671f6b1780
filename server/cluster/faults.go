package cluster

import (
	"fmt"

	"github.com/minikafka/minikafka/internal/backstage"
	"github.com/minikafka/minikafka/internal/lists"
	"github.com/minikafka/minikafka/server/faults"
)

// FaultHandle is what one call of [Cluster.Fault] has set.
type FaultHandle struct {
	*faults.Handle
	cluster *Cluster
}

// Fault makes requests of clients fail that arrive from now on. Faults outlive restarts
// of brokers.
//
// Faults are asked in the order in which they were set. The first one with an error
// decides about a partition, topic or group. A fault with another effect is the last one
// that is asked, except for [faults.Observe] and delays; [faults.Request.Work] asks those
// after a Handle.
func (c *Cluster) Fault(all ...faults.Fault) (*FaultHandle, error) {
	if c.isClosed() {
		return nil, ErrClosed
	}
	if err := backstage.CheckBrokers(all, c.Broker); err != nil {
		return nil, err
	}
	h, err := c.faults.Add(all...)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrArgument, err)
	}
	return &FaultHandle{h, c}, nil
}

// Wait waits until the faults have applied to n requests. A request counts as soon as
// the fault begins; its work may still be in progress. The error of a timeout shows the
// state of the cluster.
func (h *FaultHandle) Wait(n int) error {
	s := h.Status()
	return h.cluster.Wait(fmt.Sprintf("%d requests to meet fault %d (%s)", n, s.ID, s.Fault), func() bool { return h.Hits() >= n })
}

// WaitRequest waits for the next request to which the fault would apply, such as
// faults.Fault{APIs: []string{"Produce"}, Topic: "orders"}. Nothing happens to the
// request.
func (c *Cluster) WaitRequest(which faults.Fault) error {
	return backstage.WaitRequest(which, c.Fault)
}

// Faults returns the handles of all faults that have not been removed, including those
// that no longer apply.
func (c *Cluster) Faults() []*FaultHandle {
	return lists.Map(c.faults.Handles(), func(h *faults.Handle) *FaultHandle { return &FaultHandle{h, c} })
}
