package kafka_test

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/base/release"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/engine/kafka"
	"github.com/minikafka/minikafka/internal/testkit/franz"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

func TestCommandsSayWhatTheyCouldNotAsk(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1),
		minikafka.Config("offsets.topic.num.partitions", "2"), minikafka.Config("offsets.topic.replication.factor", "1"))
	outside, err := kafka.Connect(kafka.Config{ProxyConfig: cluster.ProxyConfig{To: c.Addrs(), NoAudit: true}, Wait: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer outside.Close()
	e := control.NewExecutor(outside)
	check := func(want, verb string, args ...string) {
		t.Helper()
		if resp := e.Do(control.Request{Verb: verb, Args: args}); !strings.Contains(resp.Text+resp.Error, want) {
			t.Errorf("%s %v: want %q in: %s%s", verb, args, want, resp.Text, resp.Error)
		}
	}
	first := c.Coordinator("billing")
	first.Crash()
	check("timed out waiting for the coordinators", "groups")
	c.Broker(1 - first.ID()).Crash()
	check("timed out waiting for the coordinators", "transactions")
	check("its coordinator is down", "groups", "billing")
	check("cannot list the topics", "topics")
	check("cannot list the topics", "topics delete", "orders")
	check("no broker responds", "topics describe")
	check("no broker responds", "status")
}

// Kafka lists all groups for a user who may describe the cluster, even those that the user may not describe.
func TestListsKeepAForbiddenGroup(t *testing.T) {
	t.Parallel()
	c, w := behindProxy(t, release.Latest)
	e := control.NewExecutor(w.Cluster)
	if resp := e.Do(control.Request{Verb: "groups reset", Args: []string{"others", "orders"}, Flags: map[string]string{"to": "0"}}); resp.Error != "" {
		t.Fatal(resp.Error)
	}
	c.Fault(faults.Fault{APIs: []string{"DescribeGroups"}, Group: "others", Error: "GROUP_AUTHORIZATION_FAILED", Count: faults.Always})
	all, err := w.Groups()
	if err != nil || len(all) != 2 || all[0].Offset("orders", 0) != 1 || all[1].State != "" {
		t.Errorf("want billing with its offset, and others without a state: %v, %v", all, err)
	}
	if resp := e.Do(control.Request{Verb: "groups"}); !strings.Contains(resp.Text, "billing: Empty") || !strings.Contains(resp.Text, "others: unknown") {
		t.Errorf("want billing, and others as unknown: %s%s", resp.Text, resp.Error)
	}
	if _, err := w.Group("others"); !errors.Is(err, kerr.GroupAuthorizationFailed) {
		t.Errorf("asking for the group alone returns %v, want the refusal", err)
	}
}

func TestGroupsWaitsUntilADeadBrokerLeavesTheMetadata(t *testing.T) {
	t.Parallel()
	c, w := behindProxy(t, release.Latest)
	dead := c.Broker(1 - c.Coordinator("billing").ID())
	dead.Crash()
	c.Fault(faults.Fault{APIs: []string{"Metadata"}, ClientID: proxyID, Handle: func(q *faults.Request) (kmsg.Response, error) {
		resp, err := q.Work()
		if m, is := resp.(*kmsg.MetadataResponse); is { // Once, it still names the broker.
			m.Brokers = append(m.Brokers, kmsg.MetadataResponseBroker{NodeID: dead.ID()})
		}
		return resp, err
	}})
	if all, err := w.Groups(); err != nil || len(all) != 1 {
		t.Errorf("got %v, %v; want the group billing", all, err)
	}
}

func TestCommittedOffsetWaitsForTheCoordinator(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1),
		minikafka.Config("offsets.topic.num.partitions", "2"), minikafka.Config("offsets.topic.replication.factor", "1"))
	reset := control.Request{Verb: "groups reset", Args: []string{"billing", "orders"}, Flags: map[string]string{"to": "0"}}
	if resp := control.NewExecutor(c.Unchecked()).Do(reset); resp.Error != "" {
		t.Fatal(resp.Error)
	}
	outside := minikafka.Connect(t, c.Addrs()...)
	coordinator := c.Coordinator("billing")
	coordinator.Crash()
	searches := c.Fault(faults.Fault{APIs: []string{"FindCoordinator"}, Effect: faults.Observe, Count: faults.Always})
	offset := make(chan int64, 1)
	go func() {
		defer close(offset)
		offset <- outside.CommittedOffset("billing", "orders", 0)
	}()
	searches.Wait(2) // The first search has failed.
	coordinator.Restart()
	if got := <-offset; got != 0 {
		t.Errorf("the committed offset is %d, want 0", got)
	}
}

// TestSeesTheSame compares what a cluster knows of itself with what is seen from outside.
func TestSeesTheSame(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Racks("a", "b", "c"), minikafka.Topic("orders", 2))
	outside := minikafka.Connect(t, c.Addrs()...).Unchecked()
	own := c.Unchecked()
	work(t, c)
	views := map[string]func(cluster.Cluster) (any, error){
		"ID":     func(c cluster.Cluster) (any, error) { return c.ID(), nil },
		"Topics": func(c cluster.Cluster) (any, error) { return c.Topics(), nil },
		"Leader": func(c cluster.Cluster) (any, error) { n, err := c.Leader("orders", 1); return fmt.Sprint(n), err },
		"Controllers": func(c cluster.Cluster) (any, error) {
			active, err := c.Controller()
			return fmt.Sprint(active, c.Controllers()), err
		},
		"Coordinator": func(c cluster.Cluster) (any, error) { n, err := c.Coordinator("readers"); return fmt.Sprint(n), err },
		"TransactionCoordinator": func(c cluster.Cluster) (any, error) {
			n, err := c.TransactionCoordinator("shop")
			return fmt.Sprint(n), err
		},
		"Partition": func(c cluster.Cluster) (any, error) {
			p, err := c.Partition("orders", 0)
			for i := range p.Logs { // a follower's are not known outside
				p.Logs[i] = cluster.ReplicaState{Broker: p.Logs[i].Broker, Leading: p.Logs[i].Leading, LogEnd: p.Logs[i].LogEnd}
			}
			p.PartitionEpoch, p.ELR = 0, nil // nor are these
			return p, err
		},
		"Records":      func(c cluster.Cluster) (any, error) { return c.Records("orders") },
		"Group":        func(c cluster.Cluster) (any, error) { return c.Group("readers") },
		"Groups":       func(c cluster.Cluster) (any, error) { return c.Groups() },
		"Transaction":  func(c cluster.Cluster) (any, error) { return c.Transaction("shop") },
		"Transactions": func(c cluster.Cluster) (any, error) { return c.Transactions() },
		"an unknown topic": func(c cluster.Cluster) (any, error) {
			_, err := c.Partition("nope", 0)
			return errors.Is(err, cluster.ErrUnknownTopic), nil
		},
		"an unknown broker": func(c cluster.Cluster) (any, error) {
			_, err := c.Broker(7)
			return errors.Is(err, cluster.ErrUnknownNode), nil
		},
		"brokers": func(c cluster.Cluster) (any, error) {
			var all []cluster.BrokerStatus
			for _, b := range c.Status().Brokers {
				all = append(all, cluster.BrokerStatus{ID: b.ID, State: b.State, Rack: b.Rack, Fenced: b.Fenced})
			}
			return all, nil
		},
	}
	for name, view := range views {
		want, err := view(own)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got, err := view(outside); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: from outside %+v, %v; want %+v", name, got, err, want)
		}
	}
}

// work lets clients leave records, offsets and a transaction.
func work(t *testing.T, c *minikafka.Cluster) {
	t.Helper()
	c.Produce("orders", 0, minikafka.Values("a", "b")...)
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.TransactionalID("shop"), kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"),
		kgo.DisableAutoCommit())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	if f := client.PollFetches(t.Context()); f.Err() != nil {
		t.Fatal(f.Err())
	}
	if err := errors.Join(
		client.CommitUncommittedOffsets(t.Context()), client.BeginTransaction(),
		client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("c")}).FirstErr(),
	); err != nil {
		t.Fatal(err)
	}
	franz.AwaitPartitions(t, client, "orders")
	if err := client.EndTransaction(t.Context(), kgo.TryCommit); err != nil {
		t.Fatal(err)
	}
	c.Wait("the end of the transaction", func() bool { return strings.HasPrefix(c.Transaction("shop").State, "Complete") })
	c.Wait("the followers to have all records", func() bool {
		p := c.Partition("orders", 0)
		return !slices.ContainsFunc(p.Logs, func(l cluster.ReplicaState) bool { return l.LogEnd != p.HighWatermark })
	})
}

func TestTopicsFromOutside(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3))
	p := minikafka.Connect(t, c.Addrs()...)
	p.CreateTopic("orders", 1, minikafka.Replicas(0, 1, 2, 0), minikafka.TopicConfig("min.insync.replicas", "2"))
	p.Produce("orders", 0, minikafka.Values("a", "b")...)
	if got := p.Broker(1).Records("orders", 0); len(got) != 2 || string(got[1].Value) != "b" {
		t.Errorf("the leader has %v", got)
	}
	c.Broker(1).Crash()
	if got := p.WaitLeader("orders", 0).ID(); got != 2 {
		t.Errorf("broker %d leads, want the next replica", got)
	}
	c.Broker(1).Restart()
	c.WaitISR("orders", 0) // From outside, a broker counts as running only when the others have heard of it.
	p.WaitHealthy()
	if got := p.Elect("orders", 0, false).ID(); got != 1 {
		t.Errorf("broker %d leads after the election, want the preferred one", got)
	}
	p.DeleteTopic("orders")
	if got := c.Unchecked().Topics(); slices.Contains(got, "orders") {
		t.Errorf("topics %v after one was deleted", got)
	}
}

// What needs the brokers' processes says so.
func TestUnsupportedFromOutside(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t)
	p, err := kafka.Connect(kafka.Config{ProxyConfig: cluster.ProxyConfig{To: c.Addrs()}, Wait: 30 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	b, err := p.Broker(0)
	if err != nil {
		t.Fatal(err)
	}
	for name, err := range map[string]error{
		"Crash": b.Crash(), "PowerOff": b.PowerOff(), "Shutdown": b.Shutdown(), "Restart": b.Restart(), "Pause": b.Pause(), "Resume": b.Resume(),
		"Disk": b.Disk(cluster.Disk{}), "Split": p.Split(b), "Cut": p.Cut(b, b), "Heal": p.Heal(), "RemoveBroker": p.RemoveBroker(0),
	} {
		if !errors.Is(err, cluster.ErrUnsupported) {
			t.Errorf("%s: %v, want %v", name, err, cluster.ErrUnsupported)
		}
	}
}

// The console shows only the commands that a cluster offers.
func TestCommandsFollowCapabilities(t *testing.T) {
	t.Parallel()
	sides := bothSides(t, minikafka.Start(t))
	offers := func(side, verb string) bool {
		all := control.Table(sides[side])
		return slices.ContainsFunc(all, func(e control.Entry) bool { return e.Name == verb })
	}
	for verb, fromOutside := range map[string]bool{
		"disconnect": true, "move": true,
		"crash": false, "disk": false, "remove": false, "chaos": false, "accident pause": false,
	} {
		if !offers("inside", verb) {
			t.Errorf("minikafka's own engine lacks %s", verb)
		}
		if got := offers("outside", verb); got != fromOutside {
			t.Errorf("a cluster that runs elsewhere offers %s: %t, want %t", verb, got, fromOutside)
		}
	}
}

func TestDisconnectFollowsTheSendsBeforeIt(t *testing.T) {
	t.Parallel()
	behind := minikafka.Start(t, minikafka.Topic("orders", 1))
	c := minikafka.Connect(t, behind.Addrs()...)
	const sends = 20
	for range sends {
		producer, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.RequiredAcks(kgo.NoAck()), kgo.DisableIdempotentWrite())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(producer.Close)
		broker := c.Brokers()[0]
		if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("a book")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		broker.CloseClientConnections()
	}
	if got := len(behind.Records("orders")); got != sends {
		t.Errorf("the topic has %d of %d records", got, sends)
	}
}
