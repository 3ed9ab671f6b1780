// Package engine is the part of minikafka's implementation that defines what all clusters have in common: those
// of this process ([github.com/minikafka/minikafka/server/cluster]), and those of Apache Kafka
// ([github.com/minikafka/minikafka/internal/engine/kafka]).
package engine

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/batches"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// Cluster is a running cluster. [mini.Cluster] describes the methods.
type Cluster interface {
	ID() string
	Addrs() []string
	Bootstrap() string
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
	ClientTLS(name string) (*tls.Config, error)
	OAuthToken(user string, lifetime time.Duration) (string, error)
	// ClientFiles writes what clients need to connect to a directory, and DataDir is where the
	// nodes keep their files.
	ClientFiles(dir string) error
	DataDir() string
	Close() error

	Nodes
	Links
	Topics
	Waits

	Fault(all ...faults.Fault) (FaultHandle, error)
	Faults() []FaultHandle
	WaitRequest(which faults.Fault) error
	Chaos(seed uint64, o cluster.ChaosOptions) (*cluster.ChaosRun, error)

	Audit() *audit.Report
	Batches() batches.Report
	ResetBatches()
	Status() cluster.Status
}

// Nodes are the nodes of a cluster.
type Nodes interface {
	Broker(id int32) (Node, error)
	Brokers() []Node
	AddBroker() (Node, error)
	RemoveBroker(id int32) error
	Controller() (Node, error)
	Controllers() []Node
	Leader(topic string, partition int32) (Node, error)
	Coordinator(group string) (Node, error)
	TransactionCoordinator(transactionalID string) (Node, error)
}

// Links are the links between nodes.
type Links interface {
	Split(nodes ...Node) error
	Cut(from, to Node) error
	Delay(from, to Node, d, jitter time.Duration) error
	Lose(from, to Node, share float64) error
	Heal() error
	HoldReplication(topic string, partition int32) (release func(), err error)
}

// Topics are the topics, and what clients have done with them.
type Topics interface {
	CreateTopic(t cluster.Topic) error
	DeleteTopic(name string) error
	Topics() []string
	Partition(topic string, partition int32) (cluster.PartitionState, error)
	Elect(topic string, partition int32, unclean bool) (Node, error)
	Produce(topic string, partition int32, records ...cluster.Record) (int64, error)
	Records(topic string, partitions ...int32) ([]cluster.Record, error)
	Read(r *cluster.Reading) ([]cluster.Record, error)
	Groups() ([]cluster.GroupState, error)
	Group(id string) (cluster.GroupState, error)
	Transactions() ([]cluster.TransactionState, error)
	Transaction(id string) (cluster.TransactionState, error)
}

// Waits wait for a state of the cluster: as long as its options say, or until a context ends.
type Waits interface {
	Wait(what string, cond func() bool) error
	WaitLeader(topic string, partition int32) (Node, error)
	WaitLeaderContext(ctx context.Context, topic string, partition int32) (Node, error)
	WaitISR(topic string, partition int32, ids ...int32) error
	WaitISRContext(ctx context.Context, topic string, partition int32, ids ...int32) error
	WaitHealthy() error
	WaitHealthyContext(ctx context.Context) error
}

// Node is a broker or a controller. [mini.Node] describes the methods.
type Node interface {
	ID() int32
	IsController() bool
	Addr() string
	Addrs() map[string]string
	State() cluster.State
	String() string

	Crash() error
	PowerOff() error
	Shutdown() error
	Restart() error
	Pause() error
	Resume() error
	Disk(d cluster.Disk) error
	CloseClientConnections() error

	Produce(topic string, partition int32, records ...cluster.Record) (int64, error)
	Records(topic string, partition int32) ([]cluster.Record, error)
}

// FaultHandle is what one call of Fault has set.
type FaultHandle interface {
	Hits() int
	Status() faults.Status
	Wait(n int) error
	Remove()
}
