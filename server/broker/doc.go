// Package broker is the part of minikafka's implementation that holds what request handlers know of the broker
// that they run on.
//
// A [Broker] owns its file (package log), its replicas (replication), its side of the
// controller (election), and the coordinators of groups, transactions and share groups.
// The packages recordapi, groupapi, txnapi, shareapi and adminapi answer requests with it;
// package server adds the listener and the connections.
//
// # Metadata
//
// [Broker.Image] is the newest metadata of the cluster. It is immutable; a handler takes
// it once for a request. New metadata first changes the roles of this broker's replicas,
// then handlers see it, and then coordinators load or unload. So a broker that names
// itself as leader does lead. A broker takes no role before it is registered.
//
// # Life
//
//	New -> OpenFile -> Join -> Stop -> Close, or Crash or PowerOff of the DB
//
// A restart is a new Broker over the same file. Every goroutine is started with
// [Broker.Spawn], and waits with [Broker.Ctx], so that Stop can end and await all of them.
//
// # Where things are
//
//	broker.go             the Broker and its life
//	config.go             what the cluster configures, and every timer
//	request.go            requests, handlers, and the table of API keys
//	errors.go             the code of each error
//	images.go             metadata: from the controller to replicas and handlers
//	settings.go           configs of the broker and of topics, parsed
//	peers.go              calls between brokers
//	coordinators.go       which broker coordinates what; operations on the coordinators
//	share_partition.go    share groups: the partitions that this broker leads
//	disk.go, pause.go     disks that fail or hang, and paused brokers
//	background.go         retention, compaction, and other periodic tasks
package broker
