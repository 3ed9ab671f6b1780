package groups

import (
	"fmt"

	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// replayModern applies a record of a consumer, share or streams group. A tombstone of an
// unknown group, or of one that has become a classic group, changes nothing.
//
// The cleaner can remove a tombstone after the value before it was loaded, if the key has a later
// record. So a part of a group, or a group of another kind, may still be there when it should not.
func (s *Shard) replayModern(types recordTypes, typ int16, r coordinator.Record) error {
	id, name, err := types.readKey(r.Key)
	if err != nil {
		return err
	}
	known, _ := s.groups.Get(id)
	g := modern(known)
	if g == nil || g.kind() != types.kind {
		if r.Value == nil {
			return nil
		}
		g = s.newModern(id, types.kind)
		s.groups.Set(id, g.group())
	}
	if r.Value == nil {
		s.replayTombstone(g, typ, name)
		return nil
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

// replayTombstone removes a part of a group.
func (s *Shard) replayTombstone(g *modernGroup, typ int16, name string) {
	switch typ {
	case g.types.group:
		s.groups.Delete(g.groupID)
	case g.types.target:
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
		g.members.Delete(name)
	case g.types.other:
		g.oldMetadata.Set(false)
		g.states.Set(&shareStates{})
		g.topology.Set(nil)
	case consumerRegex:
		g.regexes.Delete(name)
	}
}
