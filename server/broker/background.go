package broker

import (
	"errors"
	"time"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
)

// startTasks starts what the broker does without being asked.
func (b *Broker) startTasks() {
	b.Spawn(b.retainRegularly)
	if b.Settings.LogCleanerEnable {
		b.Spawn(func() { b.every("log.cleaner.backoff.ms", b.compact) })
	}
	b.Spawn(func() { b.every("producer.id.expiration.check.interval.ms", b.expireProducers) })
	b.Spawn(b.reportHungWrites)
}

// retainRegularly applies retention after the initial delay, and then at its interval (LogManager.startup). Unless the
// delay is set, a shorter interval also shortens it, so that tests need only one config.
func (b *Broker) retainRegularly() {
	const delayConfig, intervalConfig = "log.initial.task.delay.ms", "log.retention.check.interval.ms"
	delay := b.Static.Ms(delayConfig)
	if _, isSet := b.Config.Static[delayConfig]; !isSet {
		delay = min(delay, b.Static.Ms(intervalConfig))
	}
	if !notify.Sleep(b.Ctx, delay) {
		return
	}
	hasReplicas := func(m *election.Image) bool { return m != nil }
	if b.await(b.Ctx, hasReplicas) && b.Pass(b.Ctx) == nil {
		b.retain(time.Now())
	}
	b.every(intervalConfig, b.retain)
}

// shortestInterval keeps a periodic task from using a whole core. With log.cleaner.backoff.ms=0,
// Kafka's cleaner does not pause at all.
const shortestInterval = 10 * time.Millisecond

// every calls f at the interval that a config names, unless the broker is paused, and returns when
// the broker stops. A change of the config takes effect at once, not after the old interval.
func (b *Broker) every(config string, f func(now time.Time)) {
	interval := max(b.Static.Ms(config), shortestInterval)
	timer := time.NewTimer(interval)
	defer timer.Stop()
	for {
		changed := b.reconfigured.Next() // before the config is read, so that no change is missed
		configured := max(b.currentValues().Ms(config), shortestInterval)
		if configured != interval {
			interval = configured
			timer.Reset(interval)
		}
		select {
		case <-timer.C:
			timer.Reset(interval)
			if b.Pass(b.Ctx) == nil {
				f(time.Now())
			}
		case <-changed:
		case <-b.Ctx.Done():
			return
		}
	}
}

// currentValues returns the broker's configs, also before it has any metadata.
func (b *Broker) currentValues() configs.BrokerValues {
	m := b.Image()
	if m == nil {
		return b.Static
	}
	return b.Values(m)
}

// eachReplica calls f for each replica with its topic's settings, until the broker stops.
func (b *Broker) eachReplica(f func(*replication.Replica, *TopicSettings) error) {
	m := b.Image()
	if m == nil {
		return
	}
	for _, r := range b.Replicas.Replicas() {
		t := m.Topics.ByID(r.ID().Topic)
		if t == nil {
			continue
		}
		err := f(r, b.TopicSettings(m, t))
		switch {
		case b.Ctx.Err() != nil:
			return
		case errors.Is(err, log.ErrClosed), errors.Is(err, log.ErrNotFound):
			// The log was deleted or truncated meanwhile. The next pass starts again.
		case err != nil:
			b.Logger.Error("cannot clean a log", "topic", r.Topic(), "partition", r.ID().Partition, "error", err)
		}
	}
}

// retain deletes records beyond the retention of their topics (LogManager.cleanupLogs).
// Every replica does so by itself.
func (b *Broker) retain(now time.Time) {
	b.eachReplica(func(r *replication.Replica, s *TopicSettings) error {
		if !s.Deletes {
			return nil
		}
		l := r.Log()
		rule := s.retention
		rule.Now, rule.Bound = now, l.HighWatermark()
		before := l.LogStartOffset()
		start, err := l.Retain(rule)
		if start > before {
			r.LogStartRaised()
		}
		return err
	})
}

// compact compacts the logs of compacted topics (LogCleaner).
func (b *Broker) compact(now time.Time) {
	b.eachReplica(func(r *replication.Replica, s *TopicSettings) error {
		if !s.compacts {
			return nil
		}
		l := r.Log()
		rule := s.compaction
		rule.Now, rule.Bound = now, l.HighWatermark()
		if first := l.FirstUnstableOffset(); first >= 0 {
			rule.Bound = min(rule.Bound, first)
		}
		changed, err := l.Compact(rule)
		if changed {
			r.LogStartRaised()
		}
		return err
	})
}

// expireProducers forgets idle producers (ProducerStateManager.removeExpiredProducers).
func (b *Broker) expireProducers(now time.Time) {
	m := b.Image()
	if m == nil {
		return
	}
	ms := b.Values(m).Int("producer.id.expiration.ms")
	for _, r := range b.Replicas.Replicas() {
		r.Log().ExpireProducers(now.UnixMilli(), ms)
	}
}
