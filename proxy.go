package minikafka

import (
	"log/slog"

	"github.com/minikafka/minikafka/internal/audit/callsite"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/engine/kafka"
	"github.com/minikafka/minikafka/internal/engine/proxy"
)

// Connect connects a test to a Kafka cluster that is already running, for example in a container.
// addrs are its bootstrap servers. Clients that use [Cluster.Addrs] reach the brokers through a
// proxy, so [Cluster.Fault] and [Cluster.Audit] work as usual. Methods that need control of the
// brokers' processes, such as [Node.Crash], skip the test.
func Connect(t TB, addrs ...string) *Cluster {
	t.Helper()
	c := ConnectWith(t, ProxyConfig{To: addrs})
	c.test.NoteSite(callsite.OfCaller())
	return c
}

// ConnectWith is like [Connect], but takes TLS, SASL and other options of the proxy.
func ConnectWith(t TB, config ProxyConfig) *Cluster {
	t.Helper()
	log := &guarded{TB: t}
	if config.Logger == nil {
		config.Logger = testLogger(log, slog.LevelWarn)
	}
	c, err := kafka.Connect(kafka.Config{ProxyConfig: config, Wait: proxy.Patience})
	check(t, err)
	engine.Of(c).OwnerIsTest = true
	t.Cleanup(func() {
		t.Helper()
		endTest(log, c, engine.Ending{}, false)
	})
	own := view(c, t)
	own.test.NoteSite(callsite.OfCaller())
	return own
}
