package advice_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/testkit/quiet"
)

// neutralSettings change no behaviour. A program that is given any setting has its library's defaults for all others.
var neutralSettings = map[string]string{
	"franz-go":           "kgo.RequiredAcks(kgo.AllISRAcks())",
	"sarama":             "config.ChannelBufferSize = 256",
	"kafka-go":           "writer.MaxAttempts = 0",
	"confluent-kafka-go": "client.id=shop",
	"Java":               "client.id=shop",
	"confluent-kafka":    "client.id=shop",
	"kafka-python":       `client_id="shop"`,
	"aiokafka":           `client_id="shop"`,
	"kafkajs":            "send({})",
	"platformatic":       "send({})",
}

// TestDefaultsCauseNoWarning runs a producer and a group with the defaults of each library. The group gains a second member,
// goes through a rolling restart, and loses that member.
func TestDefaultsCauseNoWarning(t *testing.T) {
	t.Parallel()
	golang := ""
	for _, c := range libraries.Chosen(t) {
		if c.Module != "" && golang == "" {
			golang = libraries.BuildGolang(t)
		}
		inParallel(t, c.Name, advised{Client: c, program: c.Program(t, golang)}.isQuietWithDefaults)
	}
}

func (a advised) isQuietWithDefaults(t *testing.T) {
	c := minikafka.Start(t, quiet.Brokers(t), minikafka.Brokers(3), minikafka.Topic(topic, 4), minikafka.AcceptLoss(), minikafka.WaitTimeout(2*time.Minute))
	start := func(mode string) *advisedProducer {
		p := a.start(t, c, mode, []string{neutralSettings[a.Name]})
		t.Cleanup(func() {
			if t.Failed() {
				t.Logf("the log of %s:\n%s", mode, &p.log)
			}
		})
		return p
	}
	producer := start("produce")
	sent := 0
	send := func() error {
		sent++
		id := fmt.Sprintf("order-%03d", sent)
		producer.send(id)
		return producer.result(id)
	}
	if err := send(); err != nil {
		t.Fatal(err)
	}
	start("consume")
	awaitShares(c, 4)
	second := start("consume")
	awaitShares(c, 2, 2)
	restart := quiet.RollingRestart
	if a.Name == "platformatic" {
		restart = restartAllButTheCoordinator
	}
	restart(c, func() {
		_ = send() // With their defaults, some producers give up when a leader moves.
		awaitShares(c, 2, 2)
	})
	if err := second.In.Close(); err != nil {
		t.Fatal(err)
	}
	awaitShares(c, 4)
}

// restartAllButTheCoordinator is for @platformatic/kafka, which keeps a coordinator that has left the metadata. Its members then
// send no more heartbeats, and the brokers are right to warn of that.
func restartAllButTheCoordinator(c *minikafka.Cluster, work func()) {
	coordinator := c.Coordinator("readers").ID()
	for _, n := range c.Brokers() {
		if n.ID() != coordinator {
			n.Shutdown()
			work()
			n.Restart()
			c.WaitHealthy()
		}
	}
}

// awaitShares waits until the members of the stable group have so many partitions. A new coordinator shows the group as stable
// before any member has found it, so this also waits for a heartbeat of each.
func awaitShares(c *minikafka.Cluster, want ...int) {
	var heard sync.Map
	note := func(q kmsg.Request) bool {
		switch q := q.(type) {
		case *kmsg.HeartbeatRequest:
			heard.Store(q.MemberID, true)
		case *kmsg.ConsumerGroupHeartbeatRequest:
			heard.Store(q.MemberID, true)
		}
		return true
	}
	defer c.Fault(minikafka.Fault{
		APIs: []string{"Heartbeat", "ConsumerGroupHeartbeat"}, Effect: minikafka.Observe, Count: minikafka.Always, Match: note,
	}).Remove()
	c.Wait(fmt.Sprintf("members with %v partitions", want), func() bool {
		g := c.Group("readers")
		var shares []int
		for _, m := range g.Members {
			if _, isAlive := heard.Load(m.ID); isAlive {
				shares = append(shares, len(m.Assigned[topic]))
			}
		}
		return g.State == "Stable" && slices.Equal(shares, want)
	})
}
