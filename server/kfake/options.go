package kfake

import (
	"crypto/tls"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/minikafka/minikafka/internal/protocol/network"
	"github.com/minikafka/minikafka/server/cluster"
)

// Opt is an option of [NewCluster].
type Opt func(*config)

type config struct {
	cluster.Options
	network listeners
	seeds   map[string]int32 // the number of partitions, by topic
	sasl    bool
	logins  map[login]string // passwords
	acls    []kmsg.CreateACLsRequestCreation
	err     error
}

// newConfig applies options to kfake's defaults.
func newConfig(opts []Opt) *config {
	c := &config{Options: cluster.NewOptions(), seeds: map[string]int32{}}
	c.network = listeners{TCP: network.NewTCP(), complete: make(chan struct{})}
	c.Brokers, c.Network, c.logins, c.Logger = 3, &c.network, map[login]string{}, slog.New(slog.DiscardHandler)
	c.Configs = map[string]string{
		"num.partitions": "10", "auto.create.topics.enable": "false", "group.max.session.timeout.ms": "300000",
		// kfake has no lower limits for these timers.
		"group.consumer.min.heartbeat.interval.ms": "1", "group.consumer.min.session.timeout.ms": "1",
		"group.share.min.heartbeat.interval.ms": "1", "group.share.min.session.timeout.ms": "1",
	}
	c.FitReplicas = true
	c.DropProtection = true // As in kfake, only the options of this start say whether clients log in.
	c.Refusals = slog.New(slog.NewTextHandler(os.Stderr, nil)).With("from", "minikafka")
	for _, opt := range opts {
		opt(c)
	}
	if files, _ := os.ReadDir(c.DataDir); c.ClusterID == "" && len(files) == 0 { // stored data keeps its id
		c.ClusterID = "kfake"
	}
	if len(c.Listen) > 0 {
		c.Brokers = len(c.Listen)
	}
	maps.DeleteFunc(c.Configs, func(_, value string) bool { return value == "" })
	if c.Configs["default.replication.factor"] == "" {
		c.Configs["default.replication.factor"] = strconv.Itoa(min(3, c.Brokers))
	}
	if c.sasl {
		c.requireSASL()
	}
	for _, name := range slices.Sorted(maps.Keys(c.seeds)) {
		c.Topics = append(c.Topics, c.topic(name, c.seeds[name], nil))
	}
	return c
}

func (c *config) topic(name string, partitions int32, configs map[string]string) cluster.Topic {
	t := cluster.Topic{Name: name, Partitions: int(partitions), Configs: configs}
	if partitions < 1 {
		t.Partitions, _ = strconv.Atoi(strings.TrimSpace(c.Configs["num.partitions"])) // the cluster checks its configs
	}
	return t
}

// NumBrokers sets the number of brokers.
func NumBrokers(n int) Opt { return func(c *config) { c.Brokers = n } }

// ClusterID sets the id of the cluster; the default is "kfake".
func ClusterID(id string) Opt { return func(c *config) { c.ClusterID = id } }

// Ports starts one broker on each of these ports of 127.0.0.1, whatever [NumBrokers] says.
func Ports(ports ...int) Opt {
	return func(c *config) {
		c.Listen = nil
		for _, port := range ports {
			c.Listen = append(c.Listen, loopback(port))
		}
	}
}

// ListenFn replaces net.Listen.
func ListenFn(fn func(network, address string) (net.Listener, error)) Opt {
	return func(c *config) { c.network.listen = fn }
}

// TLS encrypts the connections of clients.
func TLS(server *tls.Config) Opt { return func(c *config) { c.network.tls = server } }

// EnableSASL makes clients authenticate. Without a [Superuser], name and password are "admin",
// and the method is SCRAM-SHA-256.
func EnableSASL() Opt { return func(c *config) { c.sasl = true } }

// Superuser adds a user whom ACLs do not limit. The password works only with this SASL method.
func Superuser(method, user, pass string) Opt {
	return func(c *config) {
		c.addUser(method, user, pass)
		c.Configs["super.users"] += "User:" + user + ";"
	}
}

const authorizer = "authorizer.class.name"

// EnableACLs refuses what no ACL allows.
func EnableACLs() Opt {
	return set(authorizer, "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
}

// SeedTopics creates topics. Fewer partitions than 1 mean [DefaultNumPartitions].
func SeedTopics(partitions int32, topics ...string) Opt {
	return func(c *config) {
		for _, name := range topics {
			c.seeds[name] = partitions
		}
	}
}

// DefaultNumPartitions sets num.partitions; the default is 10.
func DefaultNumPartitions(n int) Opt { return set("num.partitions", n) }

// AllowAutoTopicCreation sets auto.create.topics.enable.
func AllowAutoTopicCreation() Opt { return set("auto.create.topics.enable", true) }

// GroupMinSessionTimeout sets group.min.session.timeout.ms; the default is 6 s.
func GroupMinSessionTimeout(d time.Duration) Opt {
	return set("group.min.session.timeout.ms", d.Milliseconds())
}

// GroupMaxSessionTimeout sets group.max.session.timeout.ms; the default is 5 min.
func GroupMaxSessionTimeout(d time.Duration) Opt {
	return set("group.max.session.timeout.ms", d.Milliseconds())
}

// DataDir keeps the cluster's files for a later cluster. It cannot read kfake's own files.
func DataDir(dir string) Opt { return func(c *config) { c.DataDir = dir } }

// SyncWrites syncs each batch to disk.
func SyncWrites() Opt { return set("log.flush.interval.messages", 1) }

// MaxVersions limits the requests and versions that brokers offer and accept. It turns off the features that need others.
func MaxVersions(v *kversion.Versions) Opt {
	return func(c *config) {
		c.MaxVersions = nil
		if v != nil {
			c.MaxVersions = v.LookupMaxKeyVersion
		}
	}
}

// BrokerConfigs sets configs of all brokers by Kafka's names. An empty value means the default.
func BrokerConfigs(configs map[string]string) Opt {
	return func(c *config) { maps.Copy(c.Configs, configs) }
}

func set(name string, value any) Opt { return func(c *config) { c.Configs[name] = fmt.Sprint(value) } }
