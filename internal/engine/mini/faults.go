package mini

import (
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/faults"
)

// FaultHandle is what one call of [Cluster.Fault] has set.
type FaultHandle struct {
	*faults.Handle
	stage *engine.Stage
}

// Fault makes requests of clients fail that arrive from now on. Faults outlive restarts
// of brokers.
//
// Faults are asked in the order in which they were set. The first one with an error
// decides about a partition, topic or group. A fault with another effect is the last one
// that is asked, except for [faults.Observe] and delays; [faults.Request.Work] asks those
// after a Handle.
func (c *Cluster) Fault(all ...faults.Fault) (*FaultHandle, error) {
	h, err := c.stage.AddFault(all...)
	if err != nil {
		return nil, err
	}
	return &FaultHandle{h, c.stage}, nil
}

// Wait waits until the faults have applied to n requests. A request counts as soon as
// the fault begins; its work may still be in progress. The error of a timeout shows the
// state of the cluster.
func (h *FaultHandle) Wait(n int) error { return h.stage.WaitHits(h.Handle, n) }

// WaitRequest waits for the next request to which the fault would apply, such as
// faults.Fault{APIs: []string{"Produce"}, Topic: "orders"}. Nothing happens to the
// request.
func (c *Cluster) WaitRequest(which faults.Fault) error { return c.stage.WaitRequest(which) }

// Faults returns the handles of all faults that have not been removed, including those
// that no longer apply.
func (c *Cluster) Faults() []*FaultHandle {
	return lists.Map(c.stage.Faults.Handles(), func(h *faults.Handle) *FaultHandle { return &FaultHandle{h, c.stage} })
}
