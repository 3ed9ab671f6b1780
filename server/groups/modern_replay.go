package groups

import (
	"fmt"

	"github.com/minikafka/minikafka/server/coordinator"
	"github.com/minikafka/minikafka/server/groups/assignor"
)

// replayModern applies a record of a consumer, share or streams group. A tombstone of an
// unknown group, or of one that has become a classic group, changes nothing.
func (s *Shard) replayModern(types recordTypes, typ int16, r coordinator.Record) error {
	id, name, err := types.readKey(r.Key)
	if err != nil {
		return err
	}
	known, ok := s.groups.Get(id)
	g := modern(known)
	switch c, isClassic := known.(*classicGroup); {
	case g != nil && g.kind() == types.kind:
	case r.Value == nil:
		return nil
	case ok && (!isClassic || !c.simple()):
		return fmt.Errorf("%w: group %s is not a %s group", ErrRecord, id, types.kind)
	default:
		g = s.newModern(id, types.kind)
		s.groups.Set(id, g.group())
	}
	if r.Value == nil {
		return s.replayTombstone(g, typ, name)
	}
	// The group is discarded when a record is unreadable, so it may change before all
	// of the record is read.
	return readValue(fmt.Sprintf("record of type %d", typ), r.Value, func(c *codec) { g.replay(c, typ, name) })
}

func (g *modernGroup) replay(c *codec, typ int16, name string) {
	switch typ {
	case g.types.group:
		epoch, m := int32(0), noEpochMetadata
		g.epochFields(c, &epoch, &m)
		g.epoch.Set(epoch)
		g.metadata.Set(m)
	case g.types.target:
		t := targetMetadata{}
		t.fields(c)
		g.targetOf.Set(t)
	case g.types.targetMember:
		a := assignor.Assignment{}
		g.targetMemberFields(c, a)
		g.target.Set(name, a)
	case g.types.member, g.types.current:
		m := newMember(name)
		if known, ok := g.members.Get(name); ok {
			*m = *known
		}
		if typ == g.types.member && g.kind() == consumer {
			// Kafka reads a value without the tagged field as that of a classic member
			// without protocols; it always writes the field.
			m.classic = &classicSide{}
		}
		if typ == g.types.member {
			g.memberFields(c, m)
			m.topics = normalized(m.topics)
		} else {
			m.assigned, m.revoking = owned{}, owned{}
			g.currentFields(c, m)
		}
		g.members.Set(name, m)
	case consumerPartitionMetadata:
		g.oldMetadata.Set(true)
	case consumerRegex:
		r := &resolvedRegex{}
		r.fields(c)
		r.topics = normalized(r.topics)
		g.regexes.Set(name, r)
	case shareStateMetadata:
		states := (&shareStates{}).clone()
		states.fields(c)
		g.states.Set(states)
	case streamsTopology:
		t := &topology{}
		topologyFields(c, t)
		g.topology.Set(t)
	}
}

// replayTombstone removes a part of a group. As in Kafka, what refers to a member has to
// be removed before the member, and the group last.
func (s *Shard) replayTombstone(g *modernGroup, typ int16, name string) error {
	tooEarly := false
	switch typ {
	case g.types.group:
		tooEarly = g.members.Len() > 0 || g.target.Len() > 0 || g.targetOf.Get().epoch != -1
		s.groups.Delete(g.groupID)
	case g.types.target:
		tooEarly = g.target.Len() > 0
		g.targetOf.Set(targetMetadata{epoch: -1})
	case g.types.targetMember:
		g.target.Delete(name)
	case g.types.current:
		if m, ok := g.members.Get(name); ok {
			c := *m
			c.epoch, c.previousEpoch, c.assigned, c.revoking = leaveEpoch, leaveEpoch, owned{}, owned{}
			g.members.Set(name, &c)
		}
	case g.types.member:
		m, ok := g.members.Get(name)
		_, hasTarget := g.target.Get(name)
		tooEarly = ok && (m.epoch != leaveEpoch || hasTarget)
		g.members.Delete(name)
	case g.types.other:
		g.oldMetadata.Set(false)
		g.states.Set(&shareStates{})
		g.topology.Set(nil)
	case consumerRegex:
		g.regexes.Delete(name)
	}
	if tooEarly {
		return fmt.Errorf("%w: tombstone of type %d for group %s, which still has members or assignments", ErrRecord, typ, g.groupID)
	}
	return nil
}
