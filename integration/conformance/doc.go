// Package conformance says what a Kafka cluster does, as a table of situations. Each row is a test at the wire: which
// error code, offset, leader and epoch the client gets, what is stored, and whether the connection stays open.
//
// The rows run on any cluster:
//
//	go test ./conformance -target=reference            a real Apache Kafka (needs Java and Maven)
//	go test ./conformance -target=minikafka            minikafka in this process
//	go test ./conformance -target=serve                the minikafka command
//	go test ./conformance -target=kfake                franz-go's in-memory fake
//	go test ./conformance -target=host:port,host:port  a running cluster with three brokers
//
// With -quick, only one row runs of each kind that breaks nodes, besides all rows that break none.
//
// A row that breaks nodes names its situation; [Verb] lists what can happen to a node. All rows of a situation run side
// by side on one cluster, and wait for each other before each step, so that one crash serves them all. Rows that need a
// verb which the target does not have are left out.
//
// The folder testdata keeps the results of the last complete runs. With -update, docs/evidence/CONFORMANCE.md is written from them.
//
// TestAnswers also sends the requests in testdata/answers-4.4.0.jsonl, and compares the answers field by field. To add a
// request, add a line with "call" and "ask"; -target=reference -update adds the answer of Apache Kafka.
package conformance
