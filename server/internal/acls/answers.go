package acls

import (
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/faults"
)

// overviews are the requests whose answers have things that the client did not name, or the
// operations that it may use.
var overviews = []kmsg.Key{
	kmsg.Metadata, kmsg.DescribeTopicPartitions, kmsg.DescribeCluster, kmsg.ListGroups, kmsg.DescribeGroups,
	kmsg.ConsumerGroupDescribe, kmsg.ShareGroupDescribe, kmsg.StreamsGroupDescribe, kmsg.OffsetFetch, kmsg.DescribeShareGroupOffsets,
	kmsg.ListTransactions, kmsg.DescribeTransactions,
}

// trim removes from an answer what the client may not know.
func (c *client) trim(answer kmsg.Response, topics faults.Topics) {
	switch answer := answer.(type) {
	case *kmsg.CreateTopicsResponse:
		c.hideConfigs(answer)
	case *kmsg.StreamsGroupDescribeResponse:
		c.hideTopologies(answer)
	}
	key := kmsg.Key(answer.Key())
	if !slices.Contains(overviews, key) {
		return
	}
	c.limitOperations(reflect.ValueOf(answer).Elem(), cluster, "")
	if key == kmsg.ListGroups && c.mayCluster(describe) {
		return
	}
	faults.Filter(answer, topics, func(entry reflect.Value, of faults.Kind, name string) bool {
		if of == 0 || refused(entry) {
			return true
		}
		c.limitOperations(entry, of, name)
		if members := entry.FieldByName("Members"); of == group && members.IsValid() && c.hides(members) {
			members.SetZero()
			entry.FieldByName("ErrorCode").SetInt(int64(kerr.TopicAuthorizationFailed.Code))
		}
		return c.mayUse(of, describe, name)
	})
}

// hides reports whether members of a group have a topic that the client may not describe. The
// classic protocol does not show the topics to brokers.
func (c *client) hides(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Slice:
		for i := range v.Len() {
			if v.Type().Elem().Kind() == reflect.Struct && c.hides(v.Index(i)) {
				return true
			}
		}
	case reflect.Struct:
		if name := v.FieldByName("Topic"); name.IsValid() {
			return !c.mayUse(topic, describe, name.String())
		}
		for i := range v.NumField() {
			if c.hides(v.Field(i)) {
				return true
			}
		}
	default: // a name or a number
	}
	return false
}

// refused reports whether an entry of an answer, or the first that it has, says that the client
// lacks a right. Then the client has named it.
func refused(entry reflect.Value) bool {
	if code := entry.FieldByName("ErrorCode"); code.IsValid() {
		return slices.ContainsFunc([]faults.Kind{topic, group, txn}, func(of faults.Kind) bool {
			return code.Int() == int64(kinds[of].err.Code)
		})
	}
	parts := entry.FieldByName("Partitions")
	return parts.IsValid() && parts.Len() > 0 && parts.Index(0).Kind() == reflect.Struct && refused(parts.Index(0))
}

// limitOperations removes operations that the client may not use from the set that an entry of
// an answer has. A negative set says that the client did not ask.
func (c *client) limitOperations(entry reflect.Value, of faults.Kind, name string) {
	set := entry.FieldByName("AuthorizedOperations")
	if !set.IsValid() {
		set = entry.FieldByName("ClusterAuthorizedOperations")
	}
	if !set.IsValid() || set.Int() < 0 {
		return
	}
	may := int64(0)
	for op := range kmsg.ACLOperationDescribeTokens + 1 {
		if c.mayUse(of, describe, name) && c.mayUse(of, op, name) {
			may |= 1 << op
		}
	}
	set.SetInt(set.Int() & may)
}

// hideConfigs hides the configs of new topics.
func (c *client) hideConfigs(created *kmsg.CreateTopicsResponse) {
	for i := range created.Topics {
		if t := &created.Topics[i]; t.ErrorCode == 0 && !c.mayUse(topic, describeConfigs, t.Topic) {
			t.ConfigErrorCode, t.NumPartitions, t.ReplicationFactor, t.Configs = kerr.TopicAuthorizationFailed.Code, -1, -1, nil
		}
	}
}

// hideTopologies hides streams groups with a topic that the client may not describe.
func (c *client) hideTopologies(described *kmsg.StreamsGroupDescribeResponse) {
	for i := range described.Groups {
		g := &described.Groups[i]
		if g.Topology == nil || g.ErrorCode != 0 {
			continue
		}
		for _, s := range g.Topology.Subtopologies {
			topics := slices.Concat(s.SourceTopics, s.RepartitionSinkTopics)
			for _, t := range slices.Concat(s.RepartitionSourceTopics, s.StateChangelogTopics) {
				topics = append(topics, t.Topic)
			}
			if !c.mayDescribeAll(topics) {
				g.ErrorCode, g.Members, g.Topology = kerr.TopicAuthorizationFailed.Code, nil, nil
				break
			}
		}
	}
}
