// Package txnapi is the part of minikafka's implementation that serves the requests about transactions: one file
// for each.
//
// A transaction takes these steps. InitProducerId gives the producer its id and epoch.
// AddPartitionsToTxn adds partitions; brokers send it too, see [Verify] and KIP-890. EndTxn
// stores the outcome, which package transactions decides. Then [FinishTransaction] writes the
// markers.
package txnapi
