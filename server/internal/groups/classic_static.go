package groups

import (
	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// replaceStatic gives a restarted static member a new id
// (updateStaticMemberThenRebalanceOrCompleteJoin). A stable group does not rebalance,
// unless another protocol is selected.
func (s *Shard) replaceStatic(g *classicGroup, j *join, oldID, newID string) coordinator.Outcome {
	s.ctx.Logger().Info("static member returned", "group", g.groupID, "instance", *j.q.InstanceID, "was", oldID, "is", newID)
	before := *g.members[oldID]
	leader := g.leader
	m := g.replace(*j.q.InstanceID, oldID, newID)
	g.update(m, j.q, j.answer)
	s.renew(g, m)
	switch {
	case g.in(stateCompleting):
		// The leader may have got the old id already.
		return s.rebalance(g, "a static member has a new id")
	case !g.in(stateStable):
		return s.completeIfJoined(g)
	case orEmpty(g.protocolName) != g.selectProtocol():
		return s.rebalanceOrComplete(g, "a static member has changed the protocol")
	}
	return coordinator.Outcome{
		Records: []coordinator.Record{groupRecord(g, g.assignments())}, Applied: true,
		Done: func(err error) {
			if err != nil {
				s.revertStatic(g, j, m, &before, leader, err)
				return
			}
			s.answerStatic(g, j, m, leader)
		},
	}
}

// answerStatic answers with the current generation. Since version 9 a leader learns that it
// has nothing to assign.
func (s *Shard) answerStatic(g *classicGroup, j *join, m *classicMember, leader string) {
	resp := g.joined(m)
	if j.client.Version < joinSkipsAssignment {
		// The old leader id: a returned leader must not assign, so that the assignment stays.
		resp.LeaderID = leader
	} else if g.leader == m.id {
		resp.Members, resp.SkipAssignment = g.joinedWithMembers(m).Members, true
	}
	g.answerJoin(m, resp)
}

// revertStatic gives a static member its old id, because the new one was not persisted.
func (s *Shard) revertStatic(g *classicGroup, j *join, m, before *classicMember, leader string, err error) {
	s.ctx.Logger().Warn("a static member was not persisted", "group", g.groupID, "instance", *j.q.InstanceID, "error", err)
	resp := joinError(noMemberID, err)
	resp.Generation, resp.ProtocolType, resp.Protocol, resp.LeaderID = g.generation, orNil(g.protocolType), g.protocolName, leader
	j.answer.complete(resp)
	if g.members[m.id] != m {
		return // The member has left or has been replaced meanwhile.
	}
	g.await(m, nil)
	g.setProtocols(m, before.protocols)
	m.rebalanceMs, m.sessionMs = before.rebalanceMs, before.sessionMs
	s.renew(g, g.replace(*j.q.InstanceID, m.id, before.id))
}
