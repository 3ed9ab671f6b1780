// Package election is the part of minikafka's implementation that runs the cluster's controller. It decides
// which brokers are alive, which replica leads each partition and which are in sync, and it keeps the topics and
// configs. The controllers are a raft group (hashicorp/raft) that elects the active controller by majority.
// Their state machine is the cluster metadata, and all rules are checked when a command is applied.
//
// The package knows nothing of record batches or Kafka requests. Brokers talk to
// the active controller through a [Client], and receive the metadata as immutable
// images.
//
// # The path of a command
//
//  1. [Client.Do] sends the command to the active controller.
//  2. The active controller appends it to its log, and raft replicates the log.
//  3. Each controller's state machine applies the command to an edit: a copy of the
//     newest image that shares all parts that do not change.
//  4. One image is published for each batch of commands, and the results are returned.
//  5. Each broker's client receives the image, hands it to the broker, and asks for
//     the next one. That request acknowledges the image.
//
// # What is not in the log
//
// Only the active controller knows when it last heard from a broker and which
// metadata the broker has applied (sessions). A broker is fenced when its session
// expires or when it leaves the fabric. With [Timing.SessionNeedsFault], only the
// session of an impaired broker expires: a slow machine does not fence brokers.
//
// A reign is the time during which a controller is the active one.
//
// # Goroutines
//
//	controller  watch: follows raft's leadership; stands for election when the
//	            active controller has left the fabric, or after the only one has failed to write
//	            keepLeader: one of several stands for election or resigns after timeouts
//	            rule: during a reign, fences brokers and elects periodically
//	            snapshotAfter: after a restart, takes a snapshot of what was replayed
//	            raft's own
//	client      live: registers the broker and sends heartbeats
//	            pull: asks for images and calls OnImage
//	            locate: looks for the active controller, with one goroutine for each
//
// Messages are handled on their senders' goroutines.
//
// # Kafka
//
// A name in parentheses is the class or method of Apache Kafka that has the same job. RCM is
// short for ReplicationControlManager. docs/reference/DIFFERENCES.md lists where the rules differ.
package election
