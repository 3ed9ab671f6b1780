package mini

import (
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// Fault implements [cluster.Cluster].
func (c *Cluster) Fault(all ...faults.Fault) (cluster.FaultHandle, error) {
	return c.stage.AddFault(all...)
}

// Faults implements [cluster.Cluster].
func (c *Cluster) Faults() []cluster.FaultHandle { return c.stage.FaultHandles() }

// WaitRequest implements [cluster.Cluster].
func (c *Cluster) WaitRequest(which faults.Fault) error { return c.stage.WaitRequest(which) }
