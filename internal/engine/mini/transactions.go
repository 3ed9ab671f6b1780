package mini

import "github.com/minikafka/minikafka/server/cluster"

// Transactions implements [cluster.Cluster].
func (c *Cluster) Transactions() ([]cluster.TransactionState, error) {
	if c.isClosed() {
		return nil, cluster.ErrClosed
	}
	ctx, cancel := c.deadline()
	defer cancel()
	list := []cluster.TransactionState{}
	for _, id := range c.coordinators.transactionalIDs(ctx) {
		if s := c.coordinators.transaction(ctx, id); s.State != cluster.DeadTransaction {
			list = append(list, s)
		}
	}
	return list, nil
}

// Transaction implements [cluster.Cluster].
func (c *Cluster) Transaction(id string) (cluster.TransactionState, error) {
	if c.isClosed() {
		return cluster.TransactionState{}, cluster.ErrClosed
	}
	ctx, cancel := c.deadline()
	defer cancel()
	return c.coordinators.transaction(ctx, id), nil
}
