// Package minikafka runs a small Apache Kafka inside a Go test: several brokers in
// one process, which any Kafka client can use, and which the test can crash, pause
// and cut off from each other.
//
//	func TestOrders(t *testing.T) {
//		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 6))
//		c.Accident(minikafka.CrashBeforeReplication, "orders", 0)
//		// run your program with c.Addrs(), then see what it has lost:
//		t.Log(c.Audit())
//	}
//
// acks, min.insync.replicas, the in-sync replicas and unclean elections mean the
// same as on a new Apache Kafka 4.4.0 cluster. A program that can lose records on
// Kafka can lose them here too.
//
// # Failures
//
// The methods of a cluster of [Start] return no errors: one that cannot do its work
// fails the test. Use [Cluster.For] in a subtest, so that the subtest fails. When a
// method fails on a goroutine that has outlived its test, it ends the goroutine.
//
// [Cluster.Unchecked] and [New] return a cluster whose methods return errors. It is
// in package server/cluster, with the types that describe faults, records and states.
//
// # Time
//
// Timers are short by default, so that a crash has a new leader within some 50 ms.
// [KafkaTimings] sets all of them to Kafka's defaults. In a testing/synctest bubble
// hours of them pass in milliseconds; clients need [Cluster.DialContext] there.
//
// # Caveats
//
// A broker's file does not shrink when its records are deleted.
package minikafka
