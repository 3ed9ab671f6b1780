package powercuts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/testkit/seed"
)

// sample is the number of histories, which MINIKAFKA_SEEDS multiplies.
const sample = 1000

func TestPowerCuts(t *testing.T) {
	seeds := seed.Several(t, sample)
	var checked sync.Map // the promises that have applied in any history
	for _, n := range seeds {
		t.Run(fmt.Sprintf("MINIKAFKA_SEED=%d", n), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				g := newGenerator(n)
				newHistory(t, g.brokers, &checked).play(g.steps())
			})
		})
	}
	t.Cleanup(func() {
		for _, p := range promises {
			if _, ok := checked.Load(p); !ok && len(seeds) > 1 && !seed.NamesSubtests() {
				t.Errorf("no history has checked that %s", p)
			}
		}
	})
}

// history is a cluster, and what the test has done to it and seen of it. All times count from its start.
type history struct {
	t       *testing.T
	cluster minikafka.UncheckedCluster
	start   time.Time
	calls   sync.WaitGroup
	checked *sync.Map

	brokers []*broker
	topics  []*topic
	// hasHadFlushMs is set once any topic has had flush.ms.
	hasHadFlushMs bool
	// hasUnreadyBroker is set once a broker runs again after a crash, but its hung disk has kept it from joining the cluster.
	hasUnreadyBroker bool
}

func newHistory(t *testing.T, brokers int, checked *sync.Map) *history {
	h := &history{t: t, checked: checked}
	options := []minikafka.Option{minikafka.Brokers(brokers), minikafka.AcceptLoss(), minikafka.WaitTimeout(3 * time.Second)}
	for _, name := range []string{"orders", "clicks"} {
		options = append(options, minikafka.Topic(name, 1))
		h.topics = append(h.topics, &topic{name: name, flushMessages: off, flushMs: off})
	}
	h.cluster = minikafka.Start(t, options...).Unchecked()
	h.start = time.Now()
	for _, node := range h.cluster.Brokers() {
		h.brokers = append(h.brokers, &broker{Node: node, copies: map[*record]*recordCopy{}})
	}
	return h
}

func (h *history) play(steps []step) {
	defer h.calls.Wait()
	for _, s := range steps {
		h.t.Logf("at %v: %T%+v", h.now(), s, s)
		s.play(h)
		h.look()
	}
	for _, b := range h.brokers {
		h.look()
		h.checkHalt(b)
		if b.isRunning() {
			h.must(b.PowerOff())
			b.poweredOffAt = h.now()
			h.t.Logf("at %v: %v is powered off", h.now(), b)
		}
	}
	h.calls.Wait()
	for _, b := range h.brokers {
		if b.poweredOffAt > 0 { // Each broker returns alone, so that it has nobody to copy from.
			h.must(b.Disk(minikafka.Disk{}))
			h.must(b.Restart())
			h.checkSurvivors(b)
			h.must(b.Crash())
		}
	}
}

func (h *history) now() time.Duration { return time.Since(h.start) }

func (h *history) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// call runs f beside the steps. If the call is awaited, it returns when f has, but after two seconds at most.
func (h *history) call(isAwaited bool, f func()) {
	ctx, done := context.WithTimeout(h.t.Context(), 2*time.Second)
	h.calls.Go(func() {
		defer done()
		f()
	})
	if isAwaited {
		<-ctx.Done()
	}
}

// configure sets a config of a topic, and reports false if no broker can be relied on to take it.
func (h *history) configure(topic *topic, name string, value int64) bool {
	if h.hasUnreadyBroker || !slices.ContainsFunc(h.brokers, (*broker).isRunning) {
		return false
	}
	err := engine.SetTopicConfigs(h.t.Context(), h.cluster, topic.name, map[string]string{name: fmt.Sprint(value)})
	hasSlowSyncs := slices.ContainsFunc(h.brokers, func(b *broker) bool { return b.disk.SlowSyncs > 0 })
	if errors.Is(err, kerr.RequestTimedOut) && hasSlowSyncs && slices.ContainsFunc(h.topics, h.hasHadElection) {
		h.t.Skip("a new leader writes to its hung disk first, so the oracle cannot know when the config takes effect")
	}
	h.must(err)
	topic.configuredAt = h.now()
	return true
}

func (h *history) hasHadElection(topic *topic) bool {
	partition, err := h.cluster.Partition(topic.name, 0)
	h.must(err)
	return partition.LeaderEpoch > 0
}

// leaderOf returns nil if the topic has no leader.
func (h *history) leaderOf(topic *topic) *broker {
	partition, err := h.cluster.Partition(topic.name, 0)
	if err != nil || partition.Leader < 0 {
		return nil
	}
	return h.brokers[partition.Leader]
}

// valuesOn returns the values in a broker's log of a topic.
func (h *history) valuesOn(b *broker, topic *topic) []string {
	records, err := b.Records(topic.name, 0)
	h.must(err)
	return minikafka.Strings(records)
}
