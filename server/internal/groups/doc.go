// Package groups is the part of minikafka's implementation that holds the state of the groups in one partition
// of __consumer_offsets: members and committed offsets (Kafka's GroupCoordinatorShard, GroupMetadataManager and
// OffsetMetadataManager).
//
// A [Shard] is plain state. Its methods take a request and return the response and the
// records that persist it. Package coordinator calls them one at a time, stores the
// records, and reports when they are committed. Connections, brokers and replicas are
// unknown here.
//
// There are four types of groups. Consumer groups (KIP-848), share groups (KIP-932) and groups
// of Kafka Streams (KIP-1071) are all a modernGroup: the coordinator computes the assignment,
// and all state is in the timeline, so it can be read as of the last committed record and
// reverted when an append fails. A classicGroup changes in place, as in Kafka: a rebalance in
// progress is not persisted and starts again with the next coordinator.
package groups
