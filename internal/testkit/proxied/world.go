// Package proxied has the calls that a user makes through a proxy, with their right results. They run in front
// of minikafka as each release, with errors injected, and in front of Apache Kafka.
package proxied

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing" //nolint:depguard // The tests of two modules share this package.
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/release"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/engine/kafka"
	"github.com/minikafka/minikafka/internal/testkit/franz"
	"github.com/minikafka/minikafka/server/cluster"
)

// Configs are what the brokers need, of which there must be at least two.
var Configs = map[string]string{
	"offsets.topic.num.partitions": "2", "offsets.topic.replication.factor": "2",
	"transaction.state.log.num.partitions": "2", "transaction.state.log.replication.factor": "2", "transaction.state.log.min.isr": "1",
	"auto.create.topics.enable": "false", "auto.leader.rebalance.enable": "false",
	"group.initial.rebalance.delay.ms": "0", "log.cleaner.backoff.ms": "100",
}

// patience is how long any step may take.
const patience = 2 * time.Minute

// World is a cluster behind a proxy. Its topic "orders" has the records a and b, and then c in the open
// transaction of "shop". The group "billing" has committed the offset 1.
type World struct {
	*kafka.Cluster
	t          *testing.T
	brokers    []string    // their own addresses
	direct     *kgo.Client // bypasses the proxy
	names      int
	name       string // of the topic or group that a step may change
	audited    *kafka.Cluster
	hasMembers bool
}

// New fills the cluster at these addresses through a client of its own, and puts a proxy without an audit in front of it.
func New(t *testing.T, brokers []string) *World {
	t.Helper()
	w := &World{t: t, brokers: brokers}
	w.Cluster = w.connect(cluster.ProxyConfig{To: brokers, NoAudit: true})
	w.direct = w.client(brokers)
	w.createTopic("orders", nil, "a", "b")
	w.commit("billing")
	shop := w.client(brokers, kgo.TransactionalID("shop"), kgo.TransactionTimeout(15*time.Minute))
	w.must(shop.BeginTransaction())
	w.send(shop, "orders", "c")
	return w
}

// Check fails the test unless all steps have their results in front of this release of Kafka.
func (w *World) Check(version string) {
	for _, step := range Steps {
		w.Arrange(step)
		got, err := w.Act(step)
		switch {
		case step.Since != "" && release.Before(version, step.Since):
			if err == nil || !strings.Contains(err.Error(), "cannot answer") || strings.Contains(err.Error(), "timed out") {
				w.t.Errorf("%s: got %q, %v; want an error that names the version", step.Name, got, err)
			}
		case err != nil || !strings.Contains(got, step.Want):
			w.t.Errorf("%s: got %q, %v; want %q", step.Name, got, err, step.Want)
		}
	}
}

// Arrange prepares a step.
func (w *World) Arrange(step Step) {
	w.names++
	w.name = fmt.Sprint("name-", w.names)
	if step.arrange != nil {
		step.arrange(w)
	}
}

// Act carries out a step that was just arranged.
func (w *World) Act(step Step) (string, error) {
	result, err := step.act(w)
	return fmt.Sprint(result), err
}

// Name returns the name of the topic or group that the last step has changed.
func (w *World) Name() string { return w.name }

func (w *World) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *World) connect(config cluster.ProxyConfig) *kafka.Cluster {
	c, err := kafka.Connect(kafka.Config{ProxyConfig: config})
	w.must(err)
	w.t.Cleanup(func() { _ = c.Close() })
	return c
}

func (w *World) client(brokers []string, opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(brokers...), franz.RefreshOften(), kgo.MetadataMinAge(10*time.Millisecond), kgo.UnknownTopicRetries(-1))...)
	w.must(err)
	w.t.Cleanup(client.Close)
	return client
}

// send writes each value with the same key.
func (w *World) send(client *kgo.Client, topic string, values ...string) {
	ctx, cancel := context.WithTimeout(w.t.Context(), patience)
	defer cancel()
	for _, value := range values {
		w.must(client.ProduceSync(ctx, &kgo.Record{Topic: topic, Key: []byte("key"), Value: []byte(value)}).FirstErr())
	}
}

// createTopic creates a topic with one partition on the first two brokers.
func (w *World) createTopic(name string, configs map[string]string, values ...string) {
	w.must(w.CreateTopic(cluster.Topic{Name: name, Partitions: 1, Replicas: map[int32][]int32{0: w.IDs()[:2]}, Configs: configs}))
	if len(values) > 0 {
		client := w.client(w.brokers)
		defer client.Close()
		w.send(client, name, values...)
	}
}

// commit commits the offset 1 of "orders" for a group.
func (w *World) commit(group string) {
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, 1, -1)
	w.must(w.Wait("a commit", func() bool { return kadm.NewClient(w.direct).CommitAllOffsets(w.t.Context(), group, offsets) == nil }))
}

// command runs a verb of the command, and returns its text.
func (w *World) command(verb string, flags map[string]string, args ...string) (string, error) {
	resp := control.NewExecutor(w.Cluster).Do(control.Request{Verb: verb, Args: args, Flags: flags})
	if resp.Error != "" {
		return "", errors.New(resp.Error)
	}
	return resp.Text, nil
}

// offsetOf asks the brokers themselves for what a group has committed.
func (w *World) offsetOf(group string) (int64, error) {
	offsets, err := kadm.NewClient(w.direct).FetchOffsets(w.t.Context(), group)
	if errors.Is(err, kerr.GroupIDNotFound) {
		return -1, nil
	}
	o, found := offsets.Lookup("orders", 0)
	if !found {
		return -1, err
	}
	return o.At, cmp.Or(err, o.Err)
}

// exists asks the brokers themselves whether they have the topic of the step.
func (w *World) exists() (bool, error) {
	q := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &w.name}}}
	m, err := q.RequestWith(w.t.Context(), w.direct)
	return err == nil && m.Topics[0].ErrorCode == 0, err
}
