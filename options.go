package minikafka

import (
	"log/slog"
	"time"

	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/network"
)

// Option changes the options of [Start] and [New]. For what has no function here,
// write one: func(o *cluster.Options) { o.Seed = 7 }.
type Option func(*cluster.Options)

func options(opts []Option) cluster.Options { return apply(cluster.NewOptions(), opts) }

// apply returns v as the options change it. Nil options do nothing.
func apply[T any, O ~func(*T)](v T, opts []O) T {
	for _, opt := range opts {
		if opt != nil {
			opt(&v)
		}
	}
	return v
}

// Brokers sets the number of brokers; the default is 1.
func Brokers(n int) Option { return func(o *cluster.Options) { o.Brokers = n } }

// Controllers sets the number of controllers; the default is 1.
func Controllers(n int) Option { return func(o *cluster.Options) { o.Controllers = n } }

// Racks sets the racks of the brokers (broker.rack), in the order of their ids.
func Racks(racks ...string) Option { return func(o *cluster.Options) { o.Racks = racks } }

// Topic creates a topic before the cluster is ready, unless the data directory has
// it already.
func Topic(name string, partitions int, opts ...TopicOption) Option {
	return func(o *cluster.Options) { o.Topics = append(o.Topics, newTopic(name, partitions, opts)) }
}

// Config sets a static config of all nodes by Kafka's name, as server.properties
// does.
func Config(name, value string) Option {
	return func(o *cluster.Options) { set(&o.Configs, name, value) }
}

// Listen sets the host:port on which the brokers listen: the first one's, from which
// the others take the next ports, or one for each. The default is free ports of
// 127.0.0.1.
func Listen(addresses ...string) Option {
	return func(o *cluster.Options) { o.Listen = addresses }
}

// User adds a user. Clients must then authenticate as one of the users, with SASL.
func User(name, password string) Option {
	return func(o *cluster.Options) { set(&o.Users, name, password) }
}

// TLS encrypts the connections of clients, which find what they need in [Cluster.ClientTLS].
func TLS() Option { return func(o *cluster.Options) { o.TLS = true } }

// InMemory connects clients through memory, not TCP. Give them
// [Cluster.DialContext] as their dialer. Inside a testing/synctest bubble it is
// needed, and hours of timeouts pass in milliseconds.
func InMemory() Option {
	return func(o *cluster.Options) { o.Network = network.NewPipes() }
}

// DataDir keeps the nodes' files in a directory, so that a later cluster over the
// same directory has the topics and records of this one. Without it they are lost
// with the cluster.
func DataDir(dir string) Option { return func(o *cluster.Options) { o.DataDir = dir } }

// SafeCommits syncs each commit to the [DataDir], so that it survives a real power cut. It does
// not change what [Node.PowerOff] loses.
func SafeCommits() Option { return func(o *cluster.Options) { o.SafeCommits = true } }

// AcceptLoss opens the [DataDir] even if missing files or older copies have lost records.
func AcceptLoss() Option { return func(o *cluster.Options) { o.AcceptLoss = true } }

// KafkaTimings sets all timers to Kafka's defaults: it takes 9 s until a crashed
// broker is noticed, for example. By default timers are fast.
func KafkaTimings() Option {
	return func(o *cluster.Options) { o.Timings = cluster.KafkaTimings() }
}

// Kafka runs the test on Apache Kafka: its controllers and brokers are processes. home is the directory
// of an unpacked release. The environment variables MINIKAFKA_ENGINE=kafka and KAFKA_HOME do the same
// for all tests.
func Kafka(home string) Option {
	return func(o *cluster.Options) { o.Engine, o.KafkaHome = "kafka", home }
}

// WaitTimeout sets how long methods wait before they fail the test; the default is
// 30 s, or 3 min with [KafkaTimings].
func WaitTimeout(d time.Duration) Option { return func(o *cluster.Options) { o.WaitTimeout = d } }

// LogLevel sets the lowest level of the nodes' messages that appear in the test's
// log; the default is slog.LevelError.
func LogLevel(level slog.Level) Option { return func(o *cluster.Options) { o.LogLevel = level } }

// TopicOption changes a topic that is to be created.
type TopicOption func(*cluster.Topic)

// ReplicationFactor sets the number of replicas; by default each broker has one, up
// to three.
func ReplicationFactor(n int) TopicOption { return func(t *cluster.Topic) { t.ReplicationFactor = n } }

// TopicConfig sets a config of the topic by Kafka's name.
func TopicConfig(name, value string) TopicOption {
	return func(t *cluster.Topic) { set(&t.Configs, name, value) }
}

// Replicas places the replicas of a partition, the preferred leader first. It must
// be given for all partitions or none.
func Replicas(partition int32, brokers ...int32) TopicOption {
	return func(t *cluster.Topic) { set(&t.Replicas, partition, brokers) }
}

func newTopic(name string, partitions int, opts []TopicOption) cluster.Topic {
	return apply(cluster.Topic{Name: name, Partitions: partitions}, opts)
}

func set[K comparable, V any](m *map[K]V, name K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[name] = value
}
