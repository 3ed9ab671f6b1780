package kfake_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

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
