// Package transactions is the part of minikafka's implementation that keeps the state of transactional
// producers: the open transaction of each, its partitions, and how it ends (Kafka's TransactionCoordinator,
// TransactionStateManager and TransactionMetadata).
//
// The state of a transactional id is stored in one partition of __transaction_state. The
// broker that leads the partition has a [Shard] for it; see package coordinator. The
// shard decides how a transaction ends. Once the decision is committed it calls
// [Config].Decided, which writes the markers to the partitions of the transaction.
package transactions
