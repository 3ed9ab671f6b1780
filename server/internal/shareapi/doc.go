// Package shareapi is the part of minikafka's implementation that serves the requests about share groups
// (KIP-932): one file for each.
//
// Three parts of a broker take part. Package groups has the members of a share group.
// [broker.SharePartitions] gives them the records of the partitions that the broker leads.
// Package sharecoordinator stores which records are acknowledged; [broker.Broker.Persist]
// reaches it.
package shareapi
