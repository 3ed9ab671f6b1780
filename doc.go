// Package minikafka runs a Kafka cluster inside a Go test, as net/http/httptest runs an
// HTTP server. The cluster has several brokers in one process. Any Kafka client can
// connect to them, and the test can crash them, pause them and cut them off from each other.
//
//	func TestOrders(t *testing.T) {
//		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 6))
//		c.Accident(minikafka.CrashBeforeReplication, "orders", 0)
//		// Run your program with the addresses of c.Addrs(), then see what it has lost:
//		t.Log(c.Audit())
//	}
//
// The brokers replicate records and elect leaders, and acks, min.insync.replicas and
// unclean elections follow the rules of Apache Kafka 4.4.0. In the repository,
// docs/evidence/CONFORMANCE.md compares the two, and ARCHITECTURE.md lists the deliberate differences.
//
// # Where to begin
//
//   - [Start] starts a cluster for a test, with options such as [Brokers] and [Topic].
//     If tests share a cluster, [New] starts it, and each test calls [Use].
//   - [Cluster.Accident] breaks the cluster at the worst moment for the next record, and
//     then repairs it. [Explore] repeats a test with one accident after another.
//   - [Node.Crash], [Cluster.Split] and [Cluster.Fault] break a broker, the network or
//     single requests when the test says so.
//   - [Cluster.Audit] reports which records were lost, duplicated or reordered, and why.
//   - [Cluster.Produce] and [Cluster.Records] write and read records without a client.
//
// # Errors
//
// The methods of a [Cluster] return no errors: a method that cannot do its work fails
// the test. In a subtest, use [Cluster.For], so that the subtest fails and not its parent.
// If a method fails on a goroutine that has outlived its test, it ends that goroutine.
//
// To get errors instead, use [Cluster.Unchecked], or start the cluster with [New]. Both
// return an [UncheckedCluster], whose methods are documented at [cluster.Cluster].
//
// # Time
//
// Timeouts are short by default, so a crashed leader is replaced within about 50 ms.
// Unless you set them yourself, they apply only to nodes with a fault, so a busy machine
// changes no leader. [KafkaTimings] restores Kafka's defaults. In a [testing/synctest]
// bubble, hours of timeouts pass in milliseconds; clients must connect through
// [Cluster.DialContext] there.
//
// # Caveats
//
// While a broker is running, its file does not shrink when records are deleted.
package minikafka
