// Package recordapi is the part of minikafka's implementation that answers the requests that write, read and
// describe records, one file for each request: Produce, Fetch, ListOffsets, OffsetForLeaderEpoch, DeleteRecords,
// DescribeProducers and DescribeLogDirs.
//
// Handlers resolve partitions with the broker's metadata, make Kafka's checks in Kafka's
// order, and leave the rest to the replica: package replication knows whether it leads and
// what readers may see, package log what is in a batch.
package recordapi
