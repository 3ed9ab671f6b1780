// Package coordinator is the part of minikafka's implementation that runs the state that brokers keep in the
// partitions of an internal topic, such as __consumer_offsets (Kafka's CoordinatorRuntime).
//
// A [Runtime] has a [Shard] for each partition that its broker leads. A shard is plain
// state. An operation on it returns records, which are applied to the state at once and
// then appended to the partition. The client gets its answer when the records are
// committed: when the high watermark has passed them. The state lives in a timeline, so it
// can be reverted if an append fails.
//
// Each shard has one goroutine. It loads the partition's log, then runs operations one at a
// time. It does not block on its appends or on replication.
package coordinator
