// Package share is the part of minikafka's implementation that has the rules of share groups (KIP-932) that need
// no I/O and no clock.
//
//   - [Partition] is the records of a partition that are in flight for one group. It
//     decides which records a member gets, and which are delivered again.
//   - [Combine] merges state batches, as the share coordinator does.
//   - [Sessions] are the share sessions of one broker.
//
// The caller guards a Partition with a lock. A change that has to be stored is returned as
// a [Transition], and [Partition.Complete] ends it.
package share
