// Package assignor is the part of minikafka's implementation that holds the assignors of Apache Kafka 4.4.0:
// "uniform" and "range" for consumer groups (KIP-848), "simple" for share groups (KIP-932), and "sticky" for
// groups of Kafka Streams (KIP-1071). They are pure functions of the members, their subscriptions, and the
// previous assignment. Like Kafka's, they ignore racks.
//
// Members are sorted as in a Java HashMap of their ids, because in Kafka that order decides
// which member gets which partitions. Topics are sorted by id.
package assignor
