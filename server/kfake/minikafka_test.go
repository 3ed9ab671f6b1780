package kfake_test

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/minikafka/minikafka/internal/testkit/franz"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/kfake"
)

func TestCrashAndAudit(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	c := start(t, kfake.SeedTopics(1, "orders"), kfake.WithLogger(kfake.BasicLogger(&log, kfake.LogLevelInfo)),
		kfake.BrokerConfigs(map[string]string{"replica.lag.time.max.ms": "600000"}))
	m := c.Minikafka()
	release, err := m.HoldReplication("orders", 0)
	equal(t, "hold", err, nil)
	produce(t, connect(t, c, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite()))
	leader, err := m.Leader("orders", 0)
	equal(t, "leader", err, nil)
	equal(t, "crash", leader.Crash(), nil)
	release()
	equal(t, "wait", m.WaitHealthy(), nil)
	equal(t, "losses", len(m.Audit().Find(audit.Lost)), 1)
	c.Close()
	if text := log.String(); !strings.Contains(text, "[INF] ") || strings.Contains(text, "[DBG]") || strings.Contains(text, "[NON]") {
		t.Errorf("log:\n%s", text)
	}
}

func TestCrashWhileAFunctionSleeps(t *testing.T) {
	t.Parallel()
	c := start(t)
	broker, err := c.Minikafka().Broker(1)
	equal(t, "broker", err, nil)
	crashed := make(chan error, 1)
	c.ControlKey(listGroups, func(kmsg.Request) (kmsg.Response, error, bool) {
		c.SleepControl(func() { crashed <- broker.Crash() })
		return nil, nil, false
	})
	equal(t, "answer", answerer(patient(t), connect(t, c), 1), "nobody")
	equal(t, "crash", receive(t, "the crash", crashed), nil)
}

// The test is not parallel, because it replaces standard error.
func TestRefusalIsExplained(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
	equal(t, "create", err, nil)
	defer file.Close()
	defer func(original *os.File) { os.Stderr = original }(os.Stderr)
	os.Stderr = file
	written := func() string {
		text, err := os.ReadFile(file.Name())
		equal(t, "read", err, nil)
		return string(text)
	}
	sendTooMuch := func(opts ...kfake.Opt) {
		c := start(t, append(opts, kfake.SeedTopics(1, "orders"), kfake.BrokerConfigs(map[string]string{"message.max.bytes": "200"}))...)
		defer c.Close()
		cl := connect(t, c, kgo.ProducerBatchCompression(kgo.NoCompression()))
		produce(t, cl)
		equal(t, "standard error of a healthy test", written(), "")
		for range 2 {
			equal(t, "refused", cl.ProduceSync(patient(t), &kgo.Record{Topic: "orders", Value: make([]byte, 300)}).FirstErr() != nil, true)
		}
	}

	var log strings.Builder
	sendTooMuch(kfake.WithLogger(kfake.BasicLogger(&log, kfake.LogLevelWarn)))
	equal(t, "explanations in the logger", strings.Count(log.String(), "batch is too large"), 1)
	sendTooMuch()
	equal(t, "explanations on standard error", strings.Count(written(), "batch is too large"), 1)
}

// The second protocol of transactions must be off if any of its requests is missing.
func TestTransactionWithOldVersions(t *testing.T) {
	t.Parallel()
	oldProduce := kversion.Stable()
	oldProduce.SetMaxKeyVersion(0, 11)
	for _, versions := range []*kversion.Versions{kversion.V2_1_0(), kversion.V3_7_0(), oldProduce, kversion.Stable(), nil} {
		c := start(t, kfake.SeedTopics(1, "orders"), kfake.MaxVersions(versions))
		p := connect(t, c, kgo.TransactionalID("writer"))
		for range 2 {
			equal(t, "begin", p.BeginTransaction(), nil)
			equal(t, "produce", p.ProduceSync(patient(t), &kgo.Record{Topic: "orders"}).FirstErr(), nil)
			franz.AwaitPartitions(t, p, "orders")
			equal(t, "commit", p.EndTransaction(patient(t), kgo.TryCommit), nil)
		}
	}
}

func TestAnEarlyClientFindsItsUserAndItsACLs(t *testing.T) {
	t.Parallel()
	ctx := patient(t)
	described := make(chan error, 1)
	describe := func(address string) error {
		cl, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.SASL(scram.Auth{User: "shop", Pass: "secret"}.AsSha256Mechanism()))
		if err != nil {
			return err
		}
		defer cl.Close()
		m, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new("orders")}}}).RequestWith(ctx, cl)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(m.Topics[0].ErrorCode)
	}
	listen := func(network, address string) (net.Listener, error) {
		l, err := net.Listen(network, address)
		if err == nil {
			go func() { described <- describe(l.Addr().String()) }()
		}
		return l, err
	}
	mayDescribe := kfake.ACL{
		Resource: kmsg.ACLResourceTypeTopic, Name: "orders", Pattern: kmsg.ACLResourcePatternTypeLiteral, Operation: kmsg.ACLOperationDescribe, Allow: true,
	}
	start(t, kfake.NumBrokers(1), kfake.ListenFn(listen), kfake.SeedTopics(1, "orders"),
		kfake.EnableSASL(), kfake.EnableACLs(), kfake.User("SCRAM-SHA-256", "shop", "secret", mayDescribe))
	equal(t, "Metadata", receive(t, "the early client", described), nil)
}
