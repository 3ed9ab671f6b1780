package groups

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// Types of the records that only one kind of groups has (CoordinatorRecordType).
const (
	consumerPartitionMetadata = 4 // until Kafka 4.0; replaced by the hash in type 3
	shareStateMetadata        = 15
	consumerRegex             = 16
	streamsTopology           = 23
)

// recordTypes are the types of the records that all kinds of groups have, and of one more
// record about the group.
type recordTypes struct {
	kind                          kind
	group, target, other          int16 // The key has only the group,
	member, targetMember, current int16 // or also a member.
}

var modernTypes = []recordTypes{
	{kind: consumer, group: 3, member: 5, target: 6, targetMember: 7, current: 8, other: consumerPartitionMetadata},
	{kind: share, group: 11, member: 10, target: 12, targetMember: 13, current: 14, other: shareStateMetadata},
	{kind: streams, group: 17, member: 19, target: 20, targetMember: 21, current: 22, other: streamsTopology},
}

// has reports whether groups of the kind have records of a type.
func (t recordTypes) has(typ int16) bool {
	return slices.Contains([]int16{t.group, t.target, t.other, t.member, t.targetMember, t.current}, typ) ||
		t.kind == consumer && typ == consumerRegex
}

// recordKey is the key of a record: its type, the group, and for some types a member or
// a regular expression.
func recordKey(typ int16, names ...string) []byte {
	key := kbin.AppendInt16(nil, typ)
	for _, n := range names {
		key = kbin.AppendString(key, n)
	}
	return key
}

func (t recordTypes) readKey(key []byte) (group, name string, err error) {
	b := kbin.Reader{Src: key}
	typ := b.Int16()
	group = b.String()
	if typ != t.group && typ != t.target && typ != t.other {
		name = b.String()
	}
	return group, name, unreadable("group record key", b.Complete())
}

func tombstone(typ int16, names ...string) coordinator.Record {
	return coordinator.Record{Key: recordKey(typ, names...)}
}

func (g *modernGroup) epochRecord(epoch int32, m epochMetadata) coordinator.Record {
	return record(recordKey(g.types.group, g.groupID), func(c *codec) { g.epochFields(c, &epoch, &m) })
}

func (g *modernGroup) epochFields(c *codec, epoch *int32, m *epochMetadata) {
	c.int32(epoch)
	if g.kind() == consumer {
		c.tagged(m.hash != 0, func(c *codec) { c.int64(&m.hash) })
		return
	}
	c.int64(&m.hash)
	if g.kind() == share {
		c.end()
		return
	}
	c.tags(tagged{m.validated != -1, func(c *codec) { c.int32(&m.validated) }},
		tagged{true, func(c *codec) { c.keyValues(&m.configs) }})
}

// targetRecord says that the target assignment of an epoch is complete.
func (g *modernGroup) targetRecord(t targetMetadata) coordinator.Record {
	return record(recordKey(g.types.target, g.groupID), t.fields)
}

func (t *targetMetadata) fields(c *codec) {
	c.int32(&t.epoch)
	c.tagged(t.timestamp != 0, func(c *codec) { c.int64(&t.timestamp) })
}

func (g *modernGroup) targetMemberRecord(member string, a assignor.Assignment) coordinator.Record {
	return record(recordKey(g.types.targetMember, g.groupID, member), func(c *codec) { g.targetMemberFields(c, a) })
}

func (g *modernGroup) targetMemberFields(c *codec, a assignor.Assignment) {
	if g.kind() == streams {
		c.targetTasks(a)
	} else {
		byTopic(c, a, c.partitions)
	}
	c.end()
}

func (g *modernGroup) memberRecord(m *modernMember) coordinator.Record {
	return record(recordKey(g.types.member, g.groupID, m.id), func(c *codec) { g.memberFields(c, m) })
}

func (g *modernGroup) memberFields(c *codec, m *modernMember) {
	if g.kind() != share {
		c.nullableString(&m.instanceID)
	}
	c.nullableString(&m.rackID)
	c.string(&m.clientID)
	c.string(&m.clientHost)
	if g.kind() == streams {
		m.streamsFields(c)
		return
	}
	c.strings(&m.topics)
	if g.kind() == share {
		c.end()
		return
	}
	c.nullableString(&m.regex)
	c.int32(&m.rebalanceMs)
	c.nullableString(&m.assignor)
	c.tagged(true, func(c *codec) { m.classic = classicFields(c, m.classic) })
}

// classicFields is ClassicMemberMetadata, a structure that may be null.
func classicFields(c *codec, s *classicSide) *classicSide {
	present := int8(0)
	if s != nil {
		present = 1
	}
	c.int8(&present)
	if present == 0 {
		return nil
	}
	c.int32(&s.sessionMs)
	const size = 3 // of an empty protocol
	list(c, &s.protocols, size, func(p *kmsg.JoinGroupRequestProtocol) {
		c.string(&p.Name)
		c.bytes(&p.Metadata)
		c.end()
	})
	c.end()
	return s
}

func (g *modernGroup) currentRecord(m *modernMember) coordinator.Record {
	return record(recordKey(g.types.current, g.groupID, m.id), func(c *codec) { g.currentFields(c, m) })
}

func (g *modernGroup) currentFields(c *codec, m *modernMember) {
	c.int32(&m.epoch)
	c.int32(&m.previousEpoch)
	first := int8(0)
	if g.kind() == streams {
		first = 1 // Their states are numbered from 1.
	}
	state := int8(m.state) + first
	if c.int8(&state); c.in != nil {
		m.state = memberState(state - first)
	}
	switch g.kind() {
	case consumer:
		c.owned(m.assigned, m.epoch)
		c.owned(m.revoking, m.epoch)
	case streams:
		c.ownedTasks(m.assigned, m.epoch)
		c.ownedTasks(m.revoking, m.epoch)
	default:
		a := m.assigned.assignment()
		byTopic(c, a, c.partitions)
		if c.in != nil {
			m.assigned = allAt(a, 0)
		}
	}
	c.end()
}

func (g *modernGroup) regexRecord(regex string, r *resolvedRegex) coordinator.Record {
	return record(recordKey(consumerRegex, g.groupID, regex), r.fields)
}

func (r *resolvedRegex) fields(c *codec) {
	c.strings(&r.topics)
	c.int64(&r.version)
	c.int64(&r.timestamp)
	c.end()
}

func (g *modernGroup) statesRecord(s *shareStates) coordinator.Record {
	return record(recordKey(shareStateMetadata, g.groupID), s.fields)
}

func (s *shareStates) fields(c *codec) {
	topic := func(t *shareTopic) {
		c.string(&t.name)
		c.partitions((*assignor.Partitions)(&t.partitions))
	}
	byTopic(c, s.initializing, topic)
	byTopic(c, s.initialized, topic)
	byTopic(c, s.deleting, func(name *string) {
		c.string(name)
		c.end()
	})
	c.end()
}
