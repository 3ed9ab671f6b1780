// integration/kfake also runs this file on franz-go's kfake, with the import changed.
package kfake_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/minikafka/minikafka/server/kfake"
)

const listGroups = int16(kmsg.ListGroups)

func start(t *testing.T, opts ...kfake.Opt) *kfake.Cluster {
	c := kfake.MustCluster(opts...)
	t.Cleanup(c.Close)
	return c
}

func connect(t *testing.T, c *kfake.Cluster, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	cl, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.ListenAddrs()...), kgo.MetadataMinAge(10*time.Millisecond))...)
	equal(t, "new client", err, nil)
	t.Cleanup(cl.Close)
	return cl
}

// createsTopics lets a client wait for a topic that it has asked for. As in Kafka, that is created in the background.
var createsTopics = []kgo.Opt{kgo.AllowAutoTopicCreation(), kgo.UnknownTopicRetries(-1)}

func patient(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: %v, want %v", what, got, want)
	}
}

func receive[T any](t *testing.T, what string, from <-chan T) (v T) {
	t.Helper()
	select {
	case v = <-from:
	case <-patient(t).Done():
		t.Fatalf("timed out waiting for %s", what)
	}
	return v
}

func describe(t *testing.T, broker *kgo.Broker, topic string) kmsg.MetadataResponseTopic {
	t.Helper()
	q := kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}, AllowAutoTopicCreation: true}
	answer, err := q.RequestWith(patient(t), broker)
	equal(t, "metadata", err, nil)
	return answer.Topics[0]
}

func produce(t *testing.T, cl *kgo.Client) (offset int64) {
	t.Helper()
	r, err := cl.ProduceSync(patient(t), &kgo.Record{Topic: "orders", Value: []byte("a book")}).First()
	equal(t, "produce", err, nil)
	return r.Offset
}

// signed is an answer by which answerer recognises a control function.
func signed(q kmsg.Request, name string) kmsg.Response {
	return &kmsg.ListGroupsResponse{Version: q.GetVersion(), Groups: []kmsg.ListGroupsResponseGroup{{Group: name}}}
}

// answerer sends a request to a broker, and returns who has answered.
func answerer(ctx context.Context, cl *kgo.Client, node int) string {
	answer, err := kmsg.NewPtrListGroupsRequest().RequestWith(ctx, cl.Broker(node))
	switch {
	case err != nil:
		return "nobody"
	case len(answer.Groups) == 0:
		return "broker"
	}
	return answer.Groups[0].Group
}

func TestTopics(t *testing.T) {
	t.Parallel()
	c := start(t, kfake.SeedTopics(-1, "a", "b"), kfake.SeedTopics(2, "b"))
	cl := connect(t, c)
	equal(t, "brokers", len(c.ListenAddrs()), 3)
	equal(t, "default partitions", len(describe(t, cl.Broker(0), "a").Partitions), 10)
	equal(t, "partitions of the last seed", len(describe(t, cl.Broker(0), "b").Partitions), 2)
	equal(t, "replicas", len(describe(t, cl.Broker(0), "b").Partitions[0].Replicas), 3)
	equal(t, "unknown topic", describe(t, cl.Broker(0), "c").ErrorCode, kerr.UnknownTopicOrPartition.Code)
	equal(t, "create", c.CreateTopic("c", 4, nil), nil)
	equal(t, "partitions", len(describe(t, cl.Broker(0), "c").Partitions), 4)
	equal(t, "delete", c.DeleteTopic("c"), nil)
	equal(t, "leader of a deleted topic", c.LeaderFor("c", 0), -1)
}

func TestAutoCreationAndDataDir(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for run := range int64(2) {
		c := start(t, kfake.NumBrokers(1), kfake.AllowAutoTopicCreation(), kfake.DefaultNumPartitions(1), kfake.DataDir(dir), kfake.SyncWrites())
		equal(t, "offset", produce(t, connect(t, c, createsTopics...)), run)
		equal(t, "leader of a second partition", c.LeaderFor("orders", 1), -1)
		c.Close()
	}
}

func TestDataDirOpensWithoutSASL(t *testing.T) {
	t.Parallel()
	dir := kfake.DataDir(t.TempDir())
	start(t, dir, kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"), kfake.EnableSASL(), kfake.EnableACLs()).Close()
	equal(t, "offset", produce(t, connect(t, start(t, dir, kfake.NumBrokers(1)))), 0)
}

func TestControlOrder(t *testing.T) {
	t.Parallel()
	c := start(t)
	c.Control(func(q kmsg.Request) (kmsg.Response, error, bool) { return signed(q, "any"), nil, q.Key() == listGroups })
	var seen, seenOnce, kept atomic.Int32
	c.ControlKey(listGroups, func(kmsg.Request) (kmsg.Response, error, bool) { seen.Add(1); return nil, nil, false })
	c.ControlKey(listGroups, func(q kmsg.Request) (kmsg.Response, error, bool) {
		c.ControlKey(listGroups, func(kmsg.Request) (kmsg.Response, error, bool) { return nil, errors.New("hang up"), true })
		return signed(q, fmt.Sprint("node ", c.CurrentNode())), nil, true
	})
	c.ControlKey(listGroups, func(q kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		if kept.Add(1) == 2 {
			c.DropControl()
		}
		return signed(q, "kept"), nil, true
	})
	c.ControlKey(listGroups, func(q kmsg.Request) (kmsg.Response, error, bool) {
		switch kept.Add(1) {
		case 3:
			c.KeepControl()
		case 5:
			c.DropControl()
		}
		return signed(q, "kept once"), nil, true
	})
	answerers := []string{"node 2", "kept", "kept", "kept once", "kept once", "kept once", "nobody", "any", "broker"}
	for i, want := range answerers {
		equal(t, fmt.Sprint("answer ", i), answerer(patient(t), connect(t, c), 2), want)
	}
	equal(t, "requests seen", int(seen.Load()), len(answerers))
	c.ControlKey(listGroups, func(kmsg.Request) (kmsg.Response, error, bool) {
		seenOnce.Add(1)
		c.DropControl()
		return nil, nil, false
	})
	for range 2 {
		equal(t, "answer", answerer(patient(t), connect(t, c), 2), "broker")
	}
	equal(t, "requests seen by a dropped function", seenOnce.Load(), 1)
	equal(t, "node outside of a function", c.CurrentNode(), -1)
}

func TestSleepControl(t *testing.T) {
	t.Parallel()
	c := start(t)
	cl, ctx := connect(t, c), patient(t)
	asleep, wake, awake, answers := make(chan bool), make(chan bool), make(chan bool, 2), make(chan string, 2)
	defer close(wake)
	c.ControlKey(listGroups, func(q kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		if c.CurrentNode() == 0 {
			c.SleepControl(func() { asleep <- true; <-wake })
			awake <- true
		}
		return signed(q, fmt.Sprint(c.CurrentNode())), nil, true
	})
	go func() { answers <- answerer(ctx, cl, 0) }()
	receive(t, "the sleep", asleep)
	equal(t, "meanwhile", answerer(ctx, cl, 1), "1")
	wake <- true
	equal(t, "after the sleep", receive(t, "the answer", answers), "0")
	<-awake

	go func() { answers <- answerer(ctx, cl, 0) }()
	receive(t, "the second sleep", asleep)
	c.Close()
	receive(t, "Close to wake the function", awake)
}

func TestLeadersAndNodes(t *testing.T) {
	t.Parallel()
	c := start(t, kfake.NumBrokers(2), kfake.SeedTopics(1, "orders"))
	cl := connect(t, c)
	for _, ids := range [][2]int32{{-1, 2}, {7, 7}} {
		id, port, err := c.AddNode(ids[0], 0)
		equal(t, "add", err, nil)
		equal(t, "id", id, ids[1])
		equal(t, "listens", slices.Contains(c.ListenAddrs(), fmt.Sprint("127.0.0.1:", port)), true)
	}
	for i, node := range []int32{0, 1, 7} {
		equal(t, "move", c.MoveTopicPartition("orders", 0, node), nil)
		equal(t, "leader", c.LeaderFor("orders", 0), node)
		equal(t, "leader in metadata", describe(t, cl.Broker(int(node)), "orders").Partitions[0].Leader, node)
		equal(t, "offset", produce(t, cl), int64(i))
	}
	c.ControlKey(kmsg.Produce.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		c.DropControl()
		return nil, c.MoveTopicPartition("orders", 0, 2), false
	})
	equal(t, "offset after a move inside a function", produce(t, cl), 3)
	equal(t, "leader", c.LeaderFor("orders", 0), 2)
	equal(t, "remove", c.RemoveNode(2), nil)
	equal(t, "offset", produce(t, connect(t, c)), 4)
	_, _, duplicate := c.AddNode(7, 0)
	for i, err := range []error{duplicate, c.RemoveNode(9), c.MoveTopicPartition("orders", 0, 9), c.MoveTopicPartition("orders", 1, 0)} {
		equal(t, fmt.Sprint("mistake ", i, " is refused"), err != nil, true)
	}
}

func TestCoordinatorFor(t *testing.T) {
	t.Parallel()
	c := start(t, kfake.SeedTopics(1, "orders"))
	cl := connect(t, c)
	for _, key := range []string{"a", "b", "c"} {
		want := c.CoordinatorFor(key)
		for kind := range int8(2) {
			q := kmsg.FindCoordinatorRequest{CoordinatorType: kind, CoordinatorKeys: []string{key}}
			answer, err := q.RequestWith(patient(t), cl)
			equal(t, "find", err, nil)
			equal(t, fmt.Sprint("coordinator of kind ", kind), answer.Coordinators[0].NodeID, want)
		}
	}
}

func TestSecurity(t *testing.T) {
	t.Parallel()
	web := httptest.NewTLSServer(nil) // for its certificate
	web.Close()
	encrypt := kgo.DialTLSConfig(web.Client().Transport.(*http.Transport).TLSClientConfig)
	c := start(t, kfake.SeedTopics(1, "orders"), kfake.TLS(&tls.Config{Certificates: web.TLS.Certificates}),
		kfake.EnableSASL(), kfake.EnableACLs(), kfake.Superuser("PLAIN", "ann", "secret"))
	login := func(password string) kgo.Opt { return kgo.SASL(plain.Auth{User: "ann", Pass: password}.AsMechanism()) }
	equal(t, "offset", produce(t, connect(t, c, encrypt, login("secret"))), 0)
	for name, opts := range map[string][]kgo.Opt{"no TLS": {login("secret")}, "no SASL": {encrypt}, "wrong password": {encrypt, login("x")}} {
		equal(t, name, answerer(patient(t), connect(t, c, append(opts, kgo.RequestRetries(0))...), 0), "nobody")
	}

	admin := kgo.SASL(scram.Auth{User: "admin", Pass: "admin"}.AsSha256Mechanism())
	equal(t, "default user", answerer(patient(t), connect(t, start(t, kfake.EnableSASL()), admin), 0), "broker")
	_, err := kfake.NewCluster(kfake.EnableSASL(), kfake.Superuser("MAGIC", "ann", "secret"))
	equal(t, "an unknown method is refused", err != nil, true)
}

func TestUserIsBoundToItsMethods(t *testing.T) {
	t.Parallel()
	c := start(t, kfake.NumBrokers(1), kfake.EnableSASL(),
		kfake.Superuser("SCRAM-SHA-256", "ann", "a"), kfake.User("SCRAM-SHA-512", "bob", "a"), kfake.Superuser("PLAIN", "eve", "a"),
		kfake.Superuser("PLAIN", "joe", "a"), kfake.Superuser("SCRAM-SHA-512", "joe", "b"))
	var accepted []string
	for _, user := range []string{"ann", "bob", "eve", "joe"} {
		for _, password := range []string{"a", "b"} {
			auth := scram.Auth{User: user, Pass: password}
			for _, m := range []sasl.Mechanism{plain.Auth{User: user, Pass: password}.AsMechanism(), auth.AsSha256Mechanism(), auth.AsSha512Mechanism()} {
				if answerer(patient(t), connect(t, c, kgo.SASL(m), kgo.RequestRetries(0)), 0) == "broker" {
					accepted = append(accepted, user+":"+password+" "+m.Name())
				}
			}
		}
	}
	equal(t, "logins", strings.Join(accepted, ", "), "ann:a SCRAM-SHA-256, bob:a SCRAM-SHA-512, eve:a PLAIN, joe:a PLAIN, joe:b SCRAM-SHA-512")
}

func TestConfigsAndVersions(t *testing.T) {
	t.Parallel()
	c := start(t, kfake.SeedTopics(1, "orders"), kfake.MaxVersions(kversion.V2_8_0()), kfake.ClusterID("shop"),
		kfake.BrokerConfigs(map[string]string{"message.max.bytes": "200", "group.consumer.heartbeat.interval.ms": "100"}),
		kfake.GroupMinSessionTimeout(time.Minute), kfake.GroupMaxSessionTimeout(2*time.Minute))
	cl := connect(t, c, kgo.ProducerBatchCompression(kgo.NoCompression()))
	metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(patient(t), cl.Broker(0))
	equal(t, "metadata", err, nil)
	equal(t, "version", metadata.Version, 11)
	equal(t, "cluster id", *metadata.ClusterID, "shop")
	err = cl.ProduceSync(patient(t), &kgo.Record{Topic: "orders", Value: make([]byte, 300)}).FirstErr()
	equal(t, "too large", errors.Is(err, kerr.MessageTooLarge), true)
	for _, ms := range []int32{59_000, 121_000} {
		q := kmsg.JoinGroupRequest{Group: "g", SessionTimeoutMillis: ms, ProtocolType: "consumer"}
		answer, err := q.RequestWith(patient(t), cl)
		equal(t, "join", err, nil)
		equal(t, "error", answer.ErrorCode, kerr.InvalidSessionTimeout.Code)
	}
}

func TestVirtualNetwork(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var network kfake.VirtualNetwork
		c := start(t, kfake.Ports(9092, 9095), kfake.ListenFn(network.Listen))
		equal(t, "second port", strings.HasSuffix(c.ListenAddrs()[1], ":9095"), true)
		c.ControlKey(listGroups, func(kmsg.Request) (kmsg.Response, error, bool) { return nil, nil, true })
		cl, begin := connect(t, c, kgo.Dialer(network.DialContext)), time.Now()
		equal(t, "without an answer", answerer(patient(t), cl, 0), "nobody")
		equal(t, "the client has waited", time.Since(begin) >= 10*time.Second, true)
		synctest.Wait()
		equal(t, "next request", answerer(patient(t), cl, 1), "broker")
	})
}

func TestListenFnIsCalledInTheOrderOfTheBrokers(t *testing.T) {
	t.Parallel()
	for range 5 {
		var opened []string // It needs no lock.
		c := start(t, kfake.NumBrokers(5), kfake.ListenFn(func(network, address string) (net.Listener, error) {
			l, err := net.Listen(network, address)
			if err == nil {
				opened = append(opened, l.Addr().String())
			}
			return l, err
		}))
		equal(t, "listeners", strings.Join(opened, " "), strings.Join(c.ListenAddrs(), " "))
		c.Close()
	}
}

func TestBasicLogger(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	for level := kfake.LogLevelError; level <= kfake.LogLevelDebug; level++ {
		kfake.BasicLogger(&out, kfake.LogLevelInfo).Logf(level, "level %d", level)
	}
	equal(t, "log", regexp.MustCompile(`[\d:.]{12} `).ReplaceAllString(out.String(), ""), "[ERR] level 1\n[WRN] level 2\n[INF] level 3\n")
	equal(t, "names", fmt.Sprint(kfake.LogLevelNone, kfake.LogLevelDebug), "NON DBG")
}
