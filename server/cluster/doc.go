// Package cluster has the types with which a user of minikafka describes a cluster and looks at it. It starts nothing:
// minikafka.Start and minikafka.New do that.
//
// The package minikafka has an alias for nearly every type here, so a test rarely imports this package. It is the place to
// look up their fields and methods, which go doc does not show for an alias:
//
//	go doc github.com/minikafka/minikafka/server/cluster.Record.Value
//	go doc github.com/minikafka/minikafka/server/cluster.Cluster.Produce
//
// [Cluster] and [Node] are a running cluster and one of its brokers or controllers, with methods that return errors.
// [Options] configure a cluster, and [Status] is a snapshot of it. Test for errors such as [ErrTimeout] with [errors.Is].
//
// Only minikafka implements the interfaces [Cluster], [Node] and [FaultHandle], and a release may add methods to them.
// A mock should embed the interface.
package cluster
