package broker

import (
	"testing"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/log"
)

func TestMaxCompactionLagEndsSegments(t *testing.T) {
	t.Parallel()
	for policy, want := range map[string]int64{"delete": 9000, "compact": 1000, "compact,delete": 1000} {
		topic := map[string]string{"cleanup.policy": policy, "segment.ms": "9000", "max.compaction.lag.ms": "1000"}
		s := newTopicSettings(configs.BrokerValues{}.Topic(topic).Settings())
		if got := s.compaction.SegmentMs; got != want {
			t.Errorf("max.compaction.lag.ms limits the segments of all compacted topics, and no others: %s has %d ms, want %d", policy, got, want)
		}
	}
}

func TestThrottledReplicas(t *testing.T) {
	t.Parallel()
	const rate = "leader.replication.throttled.rate"
	b := &Broker{Config: Config{ID: 1}}
	m := &election.Image{ClusterConfigs: map[string]string{rate: "1000"}}
	for replica, want := range map[string]bool{"*": true, "2:1": true, "1:2": false, "2:0": false, "0:1": false} {
		if got := b.throttle(m, log.PartitionID{Partition: 2}, []string{replica}, rate).On; got != want {
			t.Errorf("a throttled replica is partition:broker or *: %s throttles partition 2 on broker 1: got %v, want %v", replica, got, want)
		}
	}
}

// Requests still use the old image while the broker puts a new one in force.
func TestSettingsBelongToTheirImage(t *testing.T) {
	t.Parallel()
	topic := &election.Topic{}
	topics := election.Topics{}.With(topic)
	raised := map[string]string{"min.insync.replicas": "2"}
	for level, next := range map[string]*election.Image{
		"cluster": {Topics: topics, ClusterConfigs: raised},
		"broker":  {Topics: topics, BrokerConfigs: map[int32]map[string]string{0: raised}},
		"topic":   {Topics: topics.With(&election.Topic{Configs: raised})},
	} {
		b, old := &Broker{}, &election.Image{Topics: topics}
		check := func(when string) {
			before := b.TopicSettings(old, topic).replication.MinInsyncReplicas
			after := b.TopicSettings(next, next.Topics.ByID(topic.ID)).replication.MinInsyncReplicas
			if before != 1 || after != 2 {
				t.Errorf("%s a change for the %s, the images have the minimums %d and %d, want 1 and 2", when, level, before, after)
			}
		}
		b.settings.Store(b.deriveSettings(old, true))
		check("during")
		b.settings.Store(b.deriveSettings(next, level != "topic"))
		check("after")
	}
}
