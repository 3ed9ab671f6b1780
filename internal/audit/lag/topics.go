package lag

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/lists"
)

// This file keeps the topics that clients have wanted and have not got. No offset shows those.

// topicsKept bounds the unknown topics, and the subscribed topics of each group.
const topicsKept = 32

// UnknownTopic is a topic whose latest Metadata response was UNKNOWN_TOPIC_OR_PARTITION.
type UnknownTopic struct {
	Name  string
	asked request
}

func (all *Requests) seeMetadata(r request, resp *kmsg.MetadataResponse) {
	for _, t := range resp.Topics {
		if t.Topic == nil {
			continue
		}
		all.unknown = slices.DeleteFunc(all.unknown, func(u UnknownTopic) bool { return u.Name == *t.Topic })
		if t.ErrorCode == kerr.UnknownTopicOrPartition.Code {
			kept := all.unknown[:min(len(all.unknown), topicsKept-1)]
			all.unknown = slices.Insert(kept, 0, UnknownTopic{*t.Topic, r})
		}
	}
}

// UnknownTopics returns a copy of the unknown topics. The one with the latest request comes first.
func (all *Requests) UnknownTopics() []UnknownTopic { return slices.Clone(all.unknown) }

func (all *Requests) isUnknown(topic string) bool {
	return slices.ContainsFunc(all.unknown, func(u UnknownTopic) bool { return u.Name == topic })
}

// DescribeUnknown returns a line about topics that still do not exist, or "" if there are none.
func DescribeUnknown(topics []UnknownTopic, now time.Time) string {
	if len(topics) == 0 {
		return ""
	}
	return "Topics that clients have asked for, but that do not exist: " + some(lists.Map(topics, func(u UnknownTopic) string {
		return fmt.Sprintf("%s (by %s, %.1fs ago)", quote(u.Name), quote(u.asked.clientID), now.Sub(u.asked.at).Seconds())
	}))
}

// subscriptions are those of a classic group's members, as its leader was told them.
type subscriptions struct {
	topics []string
	differ bool
}

// readSubscriptions does not use kmsg, which would allocate memory for any length that a client claims.
func readSubscriptions(members []kmsg.JoinGroupResponseMember) (s subscriptions) {
	subscribers := map[string]int{}
	for _, m := range members {
		b := kbin.Reader{Src: m.ProtocolMetadata}
		b.Int16() // the version
		for range b.ArrayLen() {
			topic := b.String()
			if !b.Ok() {
				return subscriptions{}
			}
			if subscribers[topic] > 0 || len(subscribers) < topicsKept {
				subscribers[topic]++
			}
		}
	}
	for topic, n := range subscribers {
		s.topics = append(s.topics, topic)
		s.differ = s.differ || n < len(members)
	}
	slices.Sort(s.topics)
	return s
}

// unassigned returns the topics of which no member gets a partition, or nil if an assignment cannot be read.
func (s subscriptions) unassigned(assignments []kmsg.SyncGroupRequestGroupAssignment) []string {
	topics := slices.Clone(s.topics)
	for _, a := range assignments {
		b := kbin.Reader{Src: a.MemberAssignment}
		b.Int16() // the version
		for range b.ArrayLen() {
			topic := b.String()
			if partitions := b.Span(4 * int(b.ArrayLen())); len(partitions) > 0 {
				topics = slices.DeleteFunc(topics, func(t string) bool { return t == topic })
			}
		}
		if len(a.MemberAssignment) > 0 && !b.Ok() {
			return nil
		}
	}
	return topics
}

// describeUnassigned says which subscribed topics the SyncGroup request of a leader leaves out. It returns "" if there are none.
func (all *Requests) describeUnassigned(s subscriptions, q *kmsg.SyncGroupRequest) string {
	topics := s.unassigned(q.GroupAssignment)
	if len(topics) == 0 {
		return ""
	}
	text := "subscribed, but assigned to no member in the last rebalance: " + some(lists.Map(topics, func(topic string) string {
		if all.isUnknown(topic) {
			return quote(topic) + " (it did not exist when a client asked for it)"
		}
		return quote(topic)
	}))
	if s.differ {
		text += "; the members subscribed to different topics"
	}
	return text
}
