package cluster

import (
	"context"
	"log/slog"
	"net"
	"time"
)

// Options configure a cluster. [NewOptions] returns the defaults.
type Options struct {
	// Engine is minikafka, or kafka for Apache Kafka's own brokers as processes; "" means what the
	// environment variable MINIKAFKA_ENGINE says. KafkaHome is the directory of an unpacked release;
	// "" means what KAFKA_HOME says.
	Engine, KafkaHome string
	// ClusterID is the id of the cluster; by default the one in DataDir, or a random one.
	ClusterID string
	// Brokers is the number of brokers.
	Brokers int
	// BrokerIDs are the brokers' ids; by default 0, 1, 2 and so on.
	BrokerIDs []int32
	// Racks are the racks of the brokers, in the order of BrokerIDs.
	Racks []string
	// Controllers is the number of controllers.
	Controllers int
	// Topics are created before the cluster is ready.
	Topics []Topic
	// Listen is the host:port of the first broker, from which the others take the next
	// ports (port 0: free ones), or one for each broker.
	Listen []string
	// Advertise is the host:port that clients are told, of the first broker or of each, as
	// for Listen; by default the one on which it listens.
	Advertise []string
	// TLS encrypts the connections of clients, which find what they need in [Cluster.ClientTLS].
	// The brokers' certificates are made for the cluster, unless Configs has others (ssl.keystore).
	TLS bool
	// Users are the names and passwords of users. With any of them, clients must authenticate
	// with SASL.
	Users map[string]string
	// Listeners replace Listen, Advertise and TLS: the brokers listen on several addresses, or
	// with protocols that differ from those above. The first one is that of [Cluster.Addrs].
	Listeners []Listener
	// DataDir keeps the nodes' files. Without it they are temporary, and lost with the cluster.
	DataDir string
	// SafeCommits syncs each commit to DataDir, so that it survives a real power cut.
	SafeCommits bool
	// AcceptLoss opens DataDir even if missing files or older copies have lost records.
	AcceptLoss bool
	// DropProtection opens DataDir even if its last start required logins or enforced ACLs, and this one does not.
	DropProtection bool
	// FirstProducerID is the lowest producer id that brokers hand out. Raise it if producers outlive an earlier cluster
	// at the same address: with the id of a new producer, their records would be dropped as resends. A DataDir keeps
	// the value of its first start.
	FirstProducerID uint32
	// OnDisk puts temporary files into a directory of their own, which [Cluster.DataDir] returns.
	// Without it they have no names on Linux, and disappear even if the process is killed.
	OnDisk bool
	// Configs are static configs of all nodes, by Kafka's names. BrokerConfigs and
	// ControllerConfigs override them for one broker and for the controllers.
	Configs           map[string]string
	BrokerConfigs     map[int32]map[string]string
	ControllerConfigs map[string]string
	// FitReplicas gives internal topics, and those with the default replication factor, no more
	// replicas than there are brokers. Kafka refuses to create them.
	FitReplicas bool
	// FitConfigs names static configs that are lowered to the number of brokers if they are higher.
	FitConfigs []string
	// KafkaVersion is the release of Apache Kafka that the brokers speak as, from 2.1 to 4.4; "" means 4.4.
	KafkaVersion string
	// MaxVersions, if set, further limits the requests that brokers offer, and their versions.
	MaxVersions func(key int16) (newest int16, offered bool)
	// Features are the levels of features that differ from those of KafkaVersion.
	Features map[string]int16
	// Timings are the timers.
	Timings Timings
	// WaitTimeout is how long methods wait before they fail; 0 means Timings.Wait.
	WaitTimeout time.Duration
	// Network is how brokers listen and clients reach them; nil means TCP, and in a
	// testing/synctest bubble connections in memory.
	Network Network
	// Seed decides which messages slow and lossy links delay and lose.
	Seed uint64
	// Logger gets what the nodes log; nil means nothing.
	Logger *slog.Logger
	// LogLevel is the lowest level that a test's log shows; it has no effect on
	// Logger.
	LogLevel slog.Level
	// Advice gets what users should know of their options and of [Cluster.Chaos]; nil
	// means Logger.
	Advice *slog.Logger
	// Refusals gets a warning for each kind of request that a client must not send, with the
	// remedy; nil means Advice.
	Refusals *slog.Logger
	// NoAudit turns off what [Cluster.Audit] needs; its reports are empty then.
	NoAudit bool
	// RequireNoLoss makes a test fail for any record that is lost or duplicated.
	RequireNoLoss bool
	// CheckInvariants checks the rules of replication while the cluster is running.
	// [Cluster.Close] returns an ErrInvariant for each that was broken.
	CheckInvariants bool
	// Explore is for minikafka.Explore and minikafka.TestProducer.
	Explore ExploreOptions
}

// Listener is where clients connect to the brokers (Kafka's listeners).
type Listener struct {
	// Name is any name, such as EXTERNAL. A broker tells its clients the addresses of the
	// listener that they use.
	Name string
	// Protocol is what its clients must speak.
	Protocol Protocol
	// Listen and Advertise are as in [Options].
	Listen, Advertise []string
}

// NewOptions are the defaults: one broker, one controller, [FastTimings].
func NewOptions() Options {
	return Options{Brokers: 1, Controllers: 1, Timings: FastTimings(), LogLevel: slog.LevelError}
}

// Topic is a topic to create.
type Topic struct {
	Name       string
	Partitions int
	// ReplicationFactor is by default the number of brokers, but 3 at most.
	ReplicationFactor int
	// Replicas places the replicas of each partition, the preferred leader first. Set it
	// for all partitions or none.
	Replicas map[int32][]int32
	Configs  map[string]string
}

// Network is how brokers listen and clients reach them.
type Network interface {
	Listen(address string) (net.Listener, error)
	Dial(ctx context.Context, address string) (net.Conn, error)
}
