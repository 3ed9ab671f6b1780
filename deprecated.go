package minikafka

import "github.com/minikafka/minikafka/internal/protocol/network"

// Broker is an earlier name of [Node].
//
// Deprecated: Use [Node].
type Broker = Node

// Controller is an earlier name of [Node].
//
// Deprecated: Use [Node].
type Controller = Node

// Pipes is a network in memory.
//
// Deprecated: Use [InMemory], which creates one.
type Pipes = network.Pipes

// PipeNetwork returns a network in memory, for the option [Network].
//
// Deprecated: Use [InMemory].
func PipeNetwork() *Pipes { return network.NewPipes() }

// Group returns its arguments as a slice.
//
// Deprecated: Pass the nodes to [Cluster.Split].
func Group(nodes ...*Node) []*Node { return nodes }

// Timing sets the [Timings] that a function returns.
//
// Deprecated: Use [KafkaTimings], or set Timings in an [Option] of your own.
func Timing(timings func() Timings) Option {
	if timings == nil {
		return nil
	}
	return func(o *Options) { o.Timings = timings() }
}

// PartitionState is an earlier name of [Cluster.Partition].
//
// Deprecated: Use [Cluster.Partition].
func (c *Cluster) PartitionState(topic string, partition int32) PartitionState {
	c.t.Helper()
	return c.Partition(topic, partition)
}

// Try calls f, and returns the error of the first method that fails in it instead of failing the test.
//
// Deprecated: Use [Cluster.Unchecked], whose methods return errors.
func (c *Cluster) Try(f func(*Cluster)) (err error) {
	t := &tryTB{TB: c.t}
	defer func() {
		if r := recover(); r != nil && r != t {
			panic(r)
		}
		err = t.err
	}()
	f(&Cluster{t: t, cluster: c.cluster, test: c.test, damage: c.damage})
	return nil
}

// tryTB is the test of [Cluster.Try]. check sets err, and panics with the tryTB.
type tryTB struct {
	TB
	err error
}
