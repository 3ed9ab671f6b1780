package minikafka

// Wait waits until cond is true, which may use the methods of the cluster. At the
// time limit it fails the test with the state of the cluster. what completes the
// sentence "timed out waiting for".
func (c *Cluster) Wait(what string, cond func() bool) {
	c.t.Helper()
	check(c.t, c.cluster.Wait(what, cond))
}

// WaitLeader waits until a partition has a leader that serves clients.
func (c *Cluster) WaitLeader(topic string, partition int32) *Node {
	c.t.Helper()
	return c.node(c.cluster.WaitLeader(topic, partition))
}

// WaitISR waits until the in-sync replicas of a partition are exactly these
// brokers; without ids, all its replicas.
func (c *Cluster) WaitISR(topic string, partition int32, ids ...int32) {
	c.t.Helper()
	check(c.t, c.cluster.WaitISR(topic, partition, ids...))
}

// WaitHealthy waits until every partition has a leader and all replicas on running
// brokers are in sync.
func (c *Cluster) WaitHealthy() { c.t.Helper(); check(c.t, c.cluster.WaitHealthy()) }
