// Package timeline is the part of minikafka's implementation that holds state that can be read as of an earlier
// offset and reverted to it (Kafka's SnapshotRegistry, TimelineHashMap and TimelineObject).
//
// A [Registry] has a list of snapshots, each at an offset, called its epoch. A [Map] or a
// [Value] is changed and read like an ordinary one, and remembers for each snapshot what
// has changed since. Elements must be immutable, or be maps and values of the same
// registry.
//
// Nothing here locks: only one goroutine at a time may use a registry, its maps and its
// values.
package timeline
