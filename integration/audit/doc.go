// Package audit runs the programs of integration/libraries through random faults. Each client keeps books: it writes down which
// records it was told were delivered. The tests compare these with the audit, with Sent, and with the logs of the replicas.
//
//	go test ./audit -run Books -v                    the audit names what the clients have lost or duplicated, and nothing else
//	go test ./audit -run Durability -client=all      no delivered record is lost with compaction and retention
package audit
