package engine

import (
	"fmt"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// AddFault checks the faults of a user, and lets them apply to requests from now on.
func (s *Stage) AddFault(all ...faults.Fault) (cluster.FaultHandle, error) {
	if s.HasEnded() {
		return nil, cluster.ErrClosed
	}
	for _, f := range all {
		for _, id := range f.Brokers {
			if err := s.CheckBroker(id); err != nil {
				return nil, err
			}
		}
	}
	h, err := s.Faults.Add(all...)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", cluster.ErrArgument, err)
	}
	s.Owner().watch(h, all)
	return faultHandle{h, s}, nil
}

// FaultHandles returns the handles of all faults that have not been removed.
func (s *Stage) FaultHandles() []cluster.FaultHandle {
	return lists.Map(s.Faults.Handles(), func(h *faults.Handle) cluster.FaultHandle { return faultHandle{h, s} })
}

// faultHandle implements [cluster.FaultHandle].
type faultHandle struct {
	*faults.Handle
	stage *Stage
}

func (h faultHandle) Wait(n int) error {
	status := h.Status()
	what := fmt.Sprintf("%d requests to meet fault %d (%s)", n, status.ID, status.Fault)
	return h.stage.Wait(what, func() bool { return h.Hits() >= n })
}

// WaitRequest waits for the next request to which a fault would apply.
func (s *Stage) WaitRequest(which faults.Fault) error {
	which.Effect = faults.Observe
	h, err := s.AddFault(which)
	if err != nil {
		return err
	}
	defer h.Remove()
	return h.Wait(1)
}
