package minikafka

import (
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// Fault describes how clients' requests fail: which requests it applies to, how many of them, and what
// happens to them. Pass it to [Cluster.Fault]. This one makes the next Produce request for a topic fail:
//
//	minikafka.Fault{APIs: []string{"Produce"}, Topic: "orders", Error: "NOT_LEADER_OR_FOLLOWER"}
//
// The fields are these:
//
//   - APIs, Brokers, ClientID, Topic, TopicID, Partitions, Group, TransactionalID, Resource and the function Match
//     choose the requests. A field that is not set matches all of them.
//   - Skip is the number of matching requests that pass first, and Count the number that fail after them: by default one,
//     or [Always]. Probability and Seed choose among them at random.
//   - Error is Kafka's name of the error, and TopLevel makes it the error of the whole request. It also applies to
//     partitions that only an incremental fetch session names.
//   - [Effect] says what else happens, such as a lost response.
//   - DelayRequest and DelayAnswer are durations, or [UntilRemoved]. The function Handle responds instead of the broker.
//
// [faults.Fault] has the details:
//
//	go doc github.com/minikafka/minikafka/server/faults.Fault
type Fault = faults.Fault

// FaultedRequest is the request that the Handle function of a [Fault] receives. It has the decoded Body, the ClientID,
// and the id of the Broker. Its method Work lets the broker carry it out. See [faults.Request].
type FaultedRequest = faults.Request

// FaultStatus describes the faults of a [FaultHandle]. Hits is how often they have applied, and Left how often
// they still will. See [faults.Status].
type FaultStatus = faults.Status

// Effect is what a [Fault] does to a request, such as [LoseAnswer].
type Effect = faults.Effect

// The values of [Effect].
const (
	// ErrorBeforeWork returns the fault's Error, and does not carry out what failed. It is the default
	// for a fault with an Error.
	ErrorBeforeWork = faults.ErrorBeforeWork
	// ErrorAfterWork carries out the request, but still returns the fault's Error.
	ErrorAfterWork = faults.ErrorAfterWork
	// CloseBeforeWork closes the connection without carrying out the request.
	CloseBeforeWork = faults.CloseBeforeWork
	// LoseAnswer carries out the request, and closes the connection instead of sending the response.
	LoseAnswer = faults.LoseAnswer
	// CutAnswer carries out the request, and closes the connection in the middle of the response.
	CutAnswer = faults.CutAnswer
	// Observe only counts the matching requests.
	Observe = faults.Observe
)

// Always is the Count of a [Fault] that applies to every matching request.
const Always = faults.Always

// UntilRemoved is the delay of a [Fault] that holds a request until [FaultHandle.Remove] is called.
const UntilRemoved = faults.UntilRemoved

// Record is a Kafka record. [Cluster.Produce] writes records, [Cluster.Records] reads them, and [Values] makes them
// from strings. The fields of [cluster.Record] are these:
//
//   - Key and Value are of the type []byte, and nil if the record has none.
//   - Headers is a slice of [Header].
//   - Timestamp is a [time.Time]. If it is zero, Produce uses the current time.
//   - Partition, an int32, and Offset, an int64, are set when a record is read.
type Record = cluster.Record

// Header is one header of a [Record]: a Key, which is a string, and a Value of bytes. See [cluster.Header].
type Header = cluster.Header

// Disk says how slow, full or faulty a broker's disk is. Pass it to [Node.Disk]; the zero value is a
// healthy disk. The fields of [cluster.Disk] are these:
//
//   - SlowWrites, SlowSyncs and SlowReads are durations that are added to each such operation.
//   - FailWrite, FailSync and FailRead make the nth such operation from now fail with EIO. Only writes of records count.
//     As on Kafka, FailSync and SlowSyncs meet only syncs for records, and none for a high watermark or a deletion.
//     After a crash with unsynced records, they also meet the first sync for flush.ms.
//   - FullAfter is the number of bytes that can still be written before writes fail with ENOSPC. 0 means no limit.
type Disk = cluster.Disk

// Report is the result of [Cluster.Audit], and prints as one screen of text with causes and fixes:
//
//	if report := c.Audit(); len(report.Lost()) > 0 || report.Count(audit.Missing, audit.Duplicated) > 0 {
//		t.Fatal(report)
//	}
//
// You can ask it the following:
//
//   - Lost() returns the findings of acknowledged records that are gone, even if a consumer had read them.
//   - Duplicated() returns the findings of records that are stored more than once.
//   - Find(kinds...) returns the findings of some kinds, and Count(kinds...) the number of their records.
//   - Only(topics...) returns the report for some topics, and WriteHTML(w) writes it as a web page.
//   - The field Findings has all findings, the worst first. Unjudged says what the audit could not check, and Limits why.
//
// A finding has a Kind, a Topic, a Partition, a Count, its first Records, a Cause and a Remedy. In code, name a kind by its
// constant, such as [audit.Duplicated], because a misspelt string finds nothing. The kinds are these:
//
//   - "lost" and "read-then-lost": an acknowledged record is gone. Lost() covers both.
//   - "abandoned" and "unknown-stored": the producer got no acknowledgement, and the record is absent, or stored anyway.
//   - "duplicated" and "reordered": a record is stored twice, or out of order.
//   - "missing" and "extra": a topic differs from what [Cluster.Expect] says.
//   - "skipped" and "redelivered": a consumer group has passed over a record, or read it again.
//   - "aborted-read": consumers with read_committed can read an aborted record.
//   - "unavailable": only stopped brokers have an acknowledged record.
//   - "broken-promise": the cluster has broken one of Kafka's guarantees.
//
// [audit.Report] has the remaining fields.
type Report = audit.Report

// FindingKind is the kind of a finding, such as "lost". [Report] lists them.
type FindingKind = audit.Kind

// UncheckedCluster is a cluster whose methods return errors, as [New] and [Cluster.Unchecked] return it. It has Addrs,
// Bootstrap, Close and most other methods of [Cluster]. [Use] gives a test all of them. See [cluster.Cluster].
type UncheckedCluster = cluster.Cluster

// Reading is the position of a reader in a topic, for the method Read of an [UncheckedCluster]. It has the Topic, and
// optionally its Partitions. Uncommitted includes open and aborted transactions, and Follow waits for new records.
// See [cluster.Reading].
type Reading = cluster.Reading

// Listener is one of several addresses at which each broker accepts clients, for the Listeners of [Options].
// It has a Name, a [Protocol], and the addresses Listen and Advertise, as for the options [Listen] and [Advertise].
// See [cluster.Listener].
type Listener = cluster.Listener

// Protocol is what the clients of a [Listener] must speak, as in Kafka's security.protocol.
type Protocol = cluster.Protocol

// The values of [Protocol].
const (
	Plaintext     = cluster.Plaintext     // neither TLS nor a login
	SSL           = cluster.SSL           // TLS
	SASLPlaintext = cluster.SASLPlaintext // a login with SASL, without TLS
	SASLSSL       = cluster.SASLSSL       // TLS, and a login with SASL
)

// ProxyConfig says how [ConnectWith] reaches a cluster. Its field To has the bootstrap servers. See [cluster.ProxyConfig].
type ProxyConfig = cluster.ProxyConfig

// ClientNetwork connects clients to brokers, for the option [Network]. See [cluster.Network].
type ClientNetwork = cluster.Network

// Options are all settings of a cluster. Each [Option] changes some of them. These fields are set by the function
// of the same name: [AcceptLoss], [Advertise], [BrokerIDs], [Brokers], [Controllers], [DataDir], [KafkaVersion], [Listen],
// [Logger], [LogLevel], [Network], [Racks], [RequireNoLoss], [SafeCommits], [Seed], [TLS] and [WaitTimeout].
//
// [Topic], [User], [Feature], [Config], [BrokerConfig] and [ControllerConfig] add to Topics, Users, Features, Configs,
// BrokerConfigs and ControllerConfigs. [Kafka] sets Engine and KafkaHome, [KafkaTimings] sets Timings, and [Exploring] sets Explore.
//
// The other fields of [cluster.Options] need an [Option] of your own:
//
//   - ClusterID is the cluster's id, by default the one in DataDir or a random one.
//   - DropProtection opens a DataDir although its last start required logins or enforced ACLs, and this one does not.
//   - FirstProducerID is the lowest producer id. Raise it if producers outlive an earlier cluster at the same address.
//   - Listeners gives each broker several addresses or protocols, each a [Listener]. It replaces Listen, Advertise and TLS.
//   - OnDisk puts the temporary files into a directory, which [Cluster.DataDir] returns.
//   - FitReplicas lowers the default replication factor, and that of internal topics, to the number of brokers.
//   - FitConfigs names static configs that are lowered to the number of brokers if they are higher.
//   - MaxVersions limits the requests that the brokers offer, and their versions.
//   - Advice is the logger for hints about options, and Refusals the one that explains refused requests.
//   - NoAudit turns the audit off, so that its reports are empty.
//   - CheckInvariants checks the rules of replication while the cluster runs. It is on by default.
type Options = cluster.Options

// TopicSpec describes a topic in the Topics of [Options]: its Name, Partitions, ReplicationFactor, Replicas and Configs.
// [Topic] adds one. See [cluster.Topic].
type TopicSpec = cluster.Topic

// Timings are the timeouts and intervals in the [Options] of a cluster. Configs has those for which Kafka has a config,
// and FenceOnDisconnect makes the controller notice a crash at once. See [cluster.Timings].
type Timings = cluster.Timings

// FastTimings returns the default [Timings], as a starting point for your own.
func FastTimings() Timings { return cluster.FastTimings() }

// State says whether a [Node] is running, and if not, how it stopped.
type State = cluster.State

// The values of [State].
const (
	Running    = cluster.Running    // the node is up
	Paused     = cluster.Paused     // after Pause, until Resume
	Crashed    = cluster.Crashed    // after Crash
	PoweredOff = cluster.PoweredOff // after PowerOff
	ShutDown   = cluster.ShutDown   // after Shutdown
	Halted     = cluster.Halted     // the broker has stopped because its disk failed
	Stopping   = cluster.Stopping   // the node is going down, but some of its goroutines still run
)

// Status is a snapshot of all nodes, links and partitions, as [Cluster.Status] returns it. It prints
// as a table. Its main fields are Brokers, Controllers, Partitions, Faults, and the links that are Cut or Slow. See [cluster.Status].
type Status = cluster.Status

// BrokerStatus describes one broker in a [Status]: its ID, Addr and State, and whether it is Fenced. See [cluster.BrokerStatus].
type BrokerStatus = cluster.BrokerStatus

// ControllerStatus describes one controller in a [Status]: its ID and State, and whether it is Active.
// See [cluster.ControllerStatus].
type ControllerStatus = cluster.ControllerStatus

// CutLink is a link in a [Status] that carries no messages from the node From to the node To. See [cluster.CutLink].
type CutLink = cluster.CutLink

// SlowLink is a link in a [Status] that delays messages or loses packets. It has the nodes From and To, a Delay,
// a Jitter and a share of Loss. See [cluster.SlowLink].
type SlowLink = cluster.SlowLink

// PartitionState holds the leader, the in-sync replicas and the logs of a partition, as
// [Cluster.Partition] returns them. The fields of [cluster.PartitionState] are these:
//
//   - Topic and Partition name the partition.
//   - Leader is a broker's id, or -1 if there is no leader. It may be a broker that has just crashed.
//   - LeaderEpoch rises with each election, and PartitionEpoch with each change of the leader, the replicas or the ISR.
//   - Replicas and ISR are ids of brokers. So are ELR and LastKnownELR, the eligible leader replicas of KIP-966.
//   - LogStart and HighWatermark are the leader's offsets, or -1 without a leader.
//   - Logs has a [ReplicaState] for each of the Replicas.
//   - Held reports whether [Cluster.HoldReplication] is in force.
//   - MinISR is the number of in-sync replicas that acks=all needs. Below it, Unreadable counts the records that consumers cannot read.
//   - Trouble explains a partition without a leader or below MinISR. Otherwise it is "".
type PartitionState = cluster.PartitionState

// ReplicaState holds the offsets of one replica's log in a [PartitionState]. It has the id of its Broker, whether that
// is Leading, and the offsets LogStart, LogEnd and HighWatermark. See [cluster.ReplicaState].
type ReplicaState = cluster.ReplicaState

// GroupState holds the members and the committed offsets of a consumer group, as [Cluster.Group]
// returns them. Its main fields are Members, Offsets, the id of its Coordinator, and a State such as "Stable".
// See [cluster.GroupState].
type GroupState = cluster.GroupState

// DeadGroup is the State in the [GroupState] of a group that does not exist.
const DeadGroup = cluster.DeadGroup

// GroupMember is one member in a [GroupState], with its ID and ClientID. Assigned maps each topic to the member's partitions.
// See [cluster.GroupMember].
type GroupMember = cluster.GroupMember

// GroupOffset is one committed offset in a [GroupState]: a Topic, a Partition and the Offset. See [cluster.GroupOffset].
type GroupOffset = cluster.GroupOffset

// TransactionState describes a transactional producer and its current transaction, as
// [Cluster.Transaction] returns it. Its main fields are ProducerID, ProducerEpoch, Partitions, and a State such as "Ongoing".
// See [cluster.TransactionState].
type TransactionState = cluster.TransactionState

// DeadTransaction is the State in the [TransactionState] of an unknown transactional id.
const DeadTransaction = cluster.DeadTransaction

// TransactionPartition is one partition of a [TransactionState]: a Topic, a Partition, and the transaction's FirstOffset there.
// See [cluster.TransactionPartition].
type TransactionPartition = cluster.TransactionPartition

// BatchReport shows how producers have batched their records, as [Cluster.Batches] returns it. It
// prints as a table. Its field Producers has the [ProducerBatches]. See [cluster.BatchReport].
type BatchReport = cluster.BatchReport

// BatchCounts are the numbers of Batches, Records and Bytes in a [BatchReport]. See [cluster.Counts].
type BatchCounts = cluster.Counts

// ProducerBatches is the part of a [BatchReport] about one producer: its ClientID, its [BatchCounts], the number of
// its Requests, and its Partitions. See [cluster.ProducerBatches].
type ProducerBatches = cluster.ProducerBatches

// PartitionBatches is the part of [ProducerBatches] about one partition: its Topic, Partition and [BatchCounts].
// See [cluster.PartitionBatches].
type PartitionBatches = cluster.PartitionBatches

// ChaosOptions say how long [Cluster.Chaos] lasts, and which faults it causes how often. The fields are these:
//
//   - For is how long the chaos lasts. Only this field is required.
//   - Every is the mean time from one fault to the next, and Lasting the mean time that a fault lasts.
//   - Kinds are the faults to choose from, by default all [Mishaps].
//   - AtOnce is how many brokers may be broken at the same time, by default one.
//
// [cluster.ChaosOptions] has the details:
//
//	go doc github.com/minikafka/minikafka/server/cluster.ChaosOptions
type ChaosOptions = cluster.ChaosOptions

// ChaosRun is chaos in progress. The Chaos method of [Cluster.Unchecked] returns it. See [cluster.ChaosRun].
type ChaosRun = cluster.ChaosRun

// ChaosStep is one planned fault of a [ChaosRun]: its Kind, its Node, its start At, and its duration For.
// See [cluster.ChaosStep].
type ChaosStep = cluster.ChaosStep

// Mishap is a kind of fault that [Cluster.Chaos] can cause. The Kinds of [ChaosOptions] choose among them.
type Mishap = cluster.Mishap

// The values of [Mishap]. Chaos repairs each fault after a while.
const (
	MishapCrash             = cluster.MishapCrash             // a broker crashes
	MishapPowerOff          = cluster.MishapPowerOff          // a broker loses power
	MishapShutdown          = cluster.MishapShutdown          // a broker shuts down cleanly
	MishapPause             = cluster.MishapPause             // a broker freezes
	MishapReset             = cluster.MishapReset             // a broker resets its clients' connections
	MishapLostAnswers       = cluster.MishapLostAnswers       // a broker loses some Produce responses
	MishapIsolate           = cluster.MishapIsolate           // a broker is cut off from all other nodes
	MishapOrphan            = cluster.MishapOrphan            // a broker is cut off from the controllers
	MishapCut               = cluster.MishapCut               // one broker no longer reaches another
	MishapDelay             = cluster.MishapDelay             // a broker's links are slow
	MishapLoss              = cluster.MishapLoss              // a broker's links lose packets
	MishapSlowDisk          = cluster.MishapSlowDisk          // a broker's disk is slow
	MishapBadDisk           = cluster.MishapBadDisk           // a broker's disk fails
	MishapCrashController   = cluster.MishapCrashController   // a controller crashes
	MishapPauseController   = cluster.MishapPauseController   // a controller freezes
	MishapIsolateController = cluster.MishapIsolateController // a controller is cut off from all other nodes
)

// Mishaps returns all values of [Mishap].
func Mishaps() []Mishap { return cluster.Mishaps() }

// The errors of [New], and of the methods of [Cluster.Unchecked]. Test for them with [errors.Is].
var (
	ErrOption       = cluster.ErrOption       // an option is not valid
	ErrArgument     = cluster.ErrArgument     // an argument is not valid
	ErrUnknownNode  = cluster.ErrUnknownNode  // the cluster has no such broker or controller
	ErrUnknownTopic = cluster.ErrUnknownTopic // the topic or partition does not exist
	ErrRunning      = cluster.ErrRunning      // Restart was called for a node that is running or paused
	ErrNotRunning   = cluster.ErrNotRunning   // the node is down
	ErrPaused       = cluster.ErrPaused       // the node is paused
	ErrNoLeader     = cluster.ErrNoLeader     // the partition has no running leader
	ErrTimeout      = cluster.ErrTimeout      // a wait has timed out
	ErrClosed       = cluster.ErrClosed       // the cluster has been closed
	ErrInUse        = cluster.ErrInUse        // another cluster uses the data directory
	ErrDataDir      = cluster.ErrDataDir      // the data directory is damaged, read-only, or does not fit the options
	ErrInvariant    = cluster.ErrInvariant    // the brokers broke one of Kafka's rules, which is a bug in minikafka
)
