package groups

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/once"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// This file warns of records that a stable classic group will not read. It changes nothing that a client sees. In the newer
// protocols, the coordinator assigns all topics itself, and the clients show a deleted offset by fetching from it.

// assignWithin is how long a topic with records may lack an owner. Most clients notice a new topic within seconds, and a
// cooperative rebalance leaves partitions without an owner between its two rounds.
const assignWithin = 15 * time.Second

// unownedTopics has the subscribed topics of which no member has a partition. The time is when a topic was first seen with
// records, or zero.
type unownedTopics map[string]time.Time

// reviewAssignment is called when a group has become stable, or has been loaded.
// It notes the topics without an owner, and warns of deleted offsets.
func (s *Shard) reviewAssignment(g *classicGroup) {
	g.unowned = nil
	if s.config.Advise == nil || len(g.topics) == 0 {
		return
	}
	unowned := unownedTopics{}
	for topic := range g.topics {
		unowned[topic] = time.Time{}
	}
	for _, m := range g.all() {
		if len(m.assignment) == 0 {
			continue
		}
		assignment, err := readAssignment(m.assignment)
		if err != nil {
			return // The member may have any topic.
		}
		for _, t := range assignment.Topics {
			for _, partition := range t.Partitions {
				delete(unowned, t.Topic)
				s.warnOfDeletedCommit(g, m, topicPartition{t.Topic, partition})
			}
		}
	}
	g.unowned = unowned
}

// warnOfDeletedCommit is for clients such as sarama, which compare a committed offset with the log, and never fetch from a deleted one.
func (s *Shard) warnOfDeletedCommit(g *classicGroup, m *classicMember, p topicPartition) {
	if !g.in(stateCompleting) {
		return // The group has only been loaded, so its members keep their positions.
	}
	c, isCommitted := s.offsets.groups.at(timeline.Latest, g.groupID, p)
	if !isCommitted || c.offset < 0 {
		return
	}
	if start, _ := s.config.Offsets(p.topic, p.partition); c.offset < start && !g.keepsPosition(m, p) {
		WarnOfDeletedOffset(s.config.Advise, m.clientID, p.topic, p.partition, c.offset, start)
	}
}

// keepsPosition reports whether a member has kept a partition through the rebalance. It can then be ahead of its commit.
func (g *classicGroup) keepsPosition(m *classicMember, p topicPartition) bool {
	subscription, err := readSubscription(m.metadata(orEmpty(g.protocolName)))
	return err == nil && slices.ContainsFunc(subscription.OwnedPartitions, func(t kmsg.ConsumerMemberMetadataOwnedPartition) bool {
		return t.Topic == p.topic && slices.Contains(t.Partitions, p.partition)
	})
}

// warnOfUnowned is called for each heartbeat, so a group whose members have all been killed gets no warning.
func (s *Shard) warnOfUnowned(g *classicGroup) {
	if len(g.unowned) == 0 || !g.in(stateStable) {
		return
	}
	now := s.ctx.Now()
	for topic, since := range g.unowned {
		switch {
		case !s.hasRecords(topic):
			g.unowned[topic] = time.Time{}
		case since.IsZero():
			g.unowned[topic] = now
		case now.Sub(since) >= assignWithin:
			g.unowned[topic] = now // An accident may hide this warning, so it is tried again.
			s.config.Advise.Warn(g.groupID+"\x00"+topic, "a group subscribes to a topic with records, but no member has its partitions: "+
				"if the consumer has started before the topic existed, create the topic first, or restart the consumer; "+
				"if the members subscribe to different topics, give each subscription its own group.id",
				"group", g.groupID, "topic", topic)
		}
	}
}

func (s *Shard) hasRecords(topic string) bool {
	t := s.ctx.Image().Topics.Get(topic)
	if t == nil {
		return false
	}
	for partition := range int32(len(t.Partitions)) {
		if start, end := s.config.Offsets(topic, partition); start < end {
			return true
		}
	}
	return false
}

// WarnOfDeletedOffset warns that a consumer's position is below the start of its log. Both a fetch and a group can show that.
func WarnOfDeletedOffset(advise once.Advise, clientID, topic string, partition int32, offset, logStart int64) {
	advise.Warn(clientID+"\x00"+topic, "a consumer's offset has been deleted, so it may stop, or jump to the end and skip new records, "+
		"unless it has auto.offset.reset=earliest: let it read and commit all records before the topic is emptied or its retention ends; "+
		"after a transaction, that commit is still before the transaction's marker, so also reset the stopped group to the end",
		"clientID", clientID, "topic", topic, "partition", partition, "offset", offset, "logStart", logStart)
}
