package inforce

import (
	"cmp"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/protocol/configs"
)

// A probe observes one config on broker 0, which leads the topic.
type probe struct {
	topic, broker string // the config's names, of which one may be empty
	aspect        string // tells several probes of one config apart
	// inForce must be true with value, and false with other and with the default.
	value, other string
	inForce      func(*cell) bool

	replicas int    // 0 means 1
	with     string // further static configs, as name=value with spaces between them
	options  []minikafka.Option
	except   []string // beginnings of the names of ways that have no such effect on Kafka either
}

func TestConfigsAreInForce(t *testing.T) {
	t.Parallel()
	probes := slices.Concat(durabilityProbes, recordProbes, cleanupProbes, replicationProbes, electionProbes)
	for _, c := range configs.All(configs.Topic) {
		if c.Effect && !slices.ContainsFunc(probes, func(p probe) bool { return p.topic == c.Name }) {
			t.Errorf("the topic config %s has no probe", c.Name)
		}
	}
	for _, p := range probes {
		t.Run(cmp.Or(p.topic, p.broker)+p.aspect, func(t *testing.T) {
			t.Parallel()
			for _, w := range p.ways() {
				t.Run(w.name, func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						c := &cell{t: t, probe: p}
						w.set(c)
						if got := p.inForce(c); got != w.inForce {
							t.Errorf("the value %q is in force: %t, want %t", p.value, got, w.inForce)
						}
					})
				})
			}
		})
	}
}
