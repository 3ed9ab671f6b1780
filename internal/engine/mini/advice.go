package mini

import (
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"

	"github.com/minikafka/minikafka/internal/base/once"
	"github.com/minikafka/minikafka/internal/base/release"
	"github.com/minikafka/minikafka/internal/protocol/network"
	"github.com/minikafka/minikafka/server/cluster"
)

// adviser logs what users should know; see Options.Advice.
type adviser struct {
	*slog.Logger
	refusals   *slog.Logger // see Options.Refusals
	highMinISR sync.Once
}

// explain logs what the options mean where that may surprise.
func (a *adviser) explain(o cluster.Options, l *layout) {
	if o.Network == nil && network.InBubble() {
		a.Info("in a synctest bubble connections are in memory: give clients the cluster's DialContext as their dialer")
	}
	if len(o.Advertise) > 0 {
		a.Info("clients must be able to reach the advertised addresses: if they cannot, they only time out",
			"advertised", strings.Join(o.Advertise, ","))
	}
	if release.Before(l.release.Name, "4.0") {
		a.Warn("unlike Kafka " + l.release.Name + ", these brokers lack the record formats 0 and 1, and the request versions that Kafka 4 has dropped")
	}
	for _, warning := range l.warnings {
		a.Warn(warning)
	}
	a.checkMinISR(l.release, l.brokers[0].Static[minISR], len(l.brokers))
}

// checkMinISR warns once of a min.insync.replicas above the number of replicas. Kafka
// accepts it, and then requires only as many as there are, or before 3.7 refuses acks=all.
func (a *adviser) checkMinISR(r *release.Release, value string, replicas int) {
	effect := "acks=all requires fewer replicas than min.insync.replicas, because the topic has no more: "
	if !r.LowersMinISR() {
		effect = "acks=all is always refused, as Kafka " + r.Name + " does if a topic has fewer replicas than min.insync.replicas: "
	}
	if n, _ := strconv.Atoi(strings.TrimSpace(value)); n > replicas {
		a.highMinISR.Do(func() {
			a.Warn(effect+"start more brokers, or create topics with more replicas", minISR, n, "replicas", replicas)
		})
	}
}

// adviseAs returns how a broker explains what holds up a client. An accident holds clients up on purpose, and ends by itself.
func (c *Cluster) adviseAs(broker int32) once.Advise {
	return func(subject, message string, args ...any) {
		inAccident := len(c.stage.Turn) > 0
		client, about, _ := strings.Cut(fmt.Sprintf("%.500s", subject), "\x00")
		if !inAccident && c.warned.First(once.Key(message, client, about)) {
			c.advice.Warn(message, append([]any{"broker", broker}, args...)...)
		}
	}
}

// leaderOffsets is the Offsets of [broker.Config].
func (c *Cluster) leaderOffsets(topic string, partition int32) (start, end int64) {
	_, leader := c.nodes.leading(topic, partition)
	if leader == nil {
		return 0, 0
	}
	s := leader.State()
	return s.LogStartOffset, s.HighWatermark
}
