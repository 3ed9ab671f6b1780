package cluster

// Reading reads a topic bit by bit with [Cluster.Read].
type Reading struct {
	Topic string
	// Partitions are the partitions to read; none means all.
	Partitions []int32
	// Uncommitted includes the records of open and aborted transactions.
	Uncommitted bool
	// Follow waits for new records. Without it, one partition is read after the other. Either way, a call of Read may return
	// the records of several partitions.
	Follow bool

	// Next is where Read continues in each partition. Ends is where it ends.
	Next, Ends map[int32]int64
}
