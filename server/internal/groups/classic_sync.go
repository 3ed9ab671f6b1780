package groups

import (
	"cmp"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/internal/coordinator"
)

func syncError(err error) *kmsg.SyncGroupResponse {
	return &kmsg.SyncGroupResponse{ErrorCode: errorCode(err)}
}

// errorCode returns the code for the client, 0 for nil.
func errorCode(err error) int16 {
	if err == nil {
		return 0
	}
	k, _ := errors.AsType[*kerr.Error](err)
	return cmp.Or(k, kerr.UnknownServerError).Code
}

// SyncGroup gives a member its assignment (GroupMetadataManager.classicGroupSync). The
// leader's request contains the assignments. All members get their answers when these are
// persisted.
func (s *Shard) SyncGroup(q *kmsg.SyncGroupRequest, answer *Promise[*kmsg.SyncGroupResponse]) (coordinator.Outcome, error) {
	known, _ := s.groups.Get(q.Group)
	switch g := known.(type) {
	case *classicGroup:
		return s.syncClassic(g, q, answer), nil
	case consumerGroup:
		return s.syncConsumer(g.modernGroup, q, answer), nil
	}
	answer.complete(syncError(kerr.UnknownMemberID))
	return coordinator.Outcome{}, nil
}

func (s *Shard) syncClassic(g *classicGroup, q *kmsg.SyncGroupRequest, answer *Promise[*kmsg.SyncGroupResponse]) coordinator.Outcome {
	if err := g.checkSync(q); err != nil {
		answer.complete(syncError(err))
		return coordinator.Outcome{}
	}
	m := g.members[q.MemberID]
	switch g.current {
	case statePreparing:
		answer.complete(syncError(kerr.RebalanceInProgress))
	case stateCompleting:
		m.answerSync(syncError(kerr.RebalanceInProgress)) // An earlier request, abandoned by the client.
		m.sync = answer
		s.synced(g, m.id)
		// A second assignment would reach the log, but not the members.
		if g.leader == m.id && g.storing != g.generation {
			return s.assign(g, q)
		}
	case stateStable:
		s.synced(g, m.id)
		answer.complete(g.assigned(m))
	case stateEmpty, stateDead: // Refused above.
	}
	return coordinator.Outcome{}
}

// checkSync is validateSyncGroup.
func (g *classicGroup) checkSync(q *kmsg.SyncGroupRequest) error {
	if err := g.checkGeneration(q.MemberID, q.InstanceID, q.Generation); err != nil {
		return err
	}
	if q.ProtocolType != nil && g.protocolType != "" && *q.ProtocolType != g.protocolType ||
		q.Protocol != nil && g.protocolName != nil && *q.Protocol != *g.protocolName {
		return kerr.InconsistentGroupProtocol
	}
	return nil
}

// synced notes that a member has sent SyncGroup.
func (s *Shard) synced(g *classicGroup, id string) {
	delete(g.unsynced, id)
	if len(g.unsynced) == 0 {
		s.ctx.Cancel(syncKey(g.groupID))
	}
}

// assign persists the leader's assignments and then sends them to the members.
func (s *Shard) assign(g *classicGroup, q *kmsg.SyncGroupRequest) coordinator.Outcome {
	assignments := map[string][]byte{}
	for _, a := range q.GroupAssignment {
		assignments[a.MemberID] = a.MemberAssignment
	}
	generation := q.Generation
	g.storing = generation
	return coordinator.Outcome{
		Records: []coordinator.Record{groupRecord(g, assignments)}, Applied: true,
		Done: func(err error) {
			if g.storing == generation {
				g.storing = 0
			}
			// Members may have joined or left meanwhile.
			if !g.in(stateCompleting) || g.generation != generation {
				return
			}
			if err != nil {
				s.answerSyncs(g, err)
				// No member has rejoined, so the rebalance cannot complete at once and has no
				// records.
				s.rebalanceOrComplete(g, "the assignment was not persisted: "+err.Error())
				return
			}
			for _, m := range g.all() {
				m.assignment = assignments[m.id]
			}
			s.reviewAssignment(g)
			s.handOut(g, g.assigned)
			g.enter(stateStable)
		},
	}
}

// assigned is the response with a member's assignment.
func (g *classicGroup) assigned(m *classicMember) *kmsg.SyncGroupResponse {
	return &kmsg.SyncGroupResponse{ProtocolType: orNil(g.protocolType), Protocol: g.protocolName, MemberAssignment: m.assignment}
}

// answerSyncs clears all assignments and answers waiting members with an error
// (resetAndPropagateAssignmentWithError).
func (s *Shard) answerSyncs(g *classicGroup, err error) {
	for _, m := range g.all() {
		m.assignment = nil
	}
	s.handOut(g, func(*classicMember) *kmsg.SyncGroupResponse { return syncError(err) })
}

// handOut answers the members that wait in SyncGroup and renews their sessions, which do not
// end while they wait.
func (s *Shard) handOut(g *classicGroup, answer func(*classicMember) *kmsg.SyncGroupResponse) {
	for _, m := range g.all() {
		if m.answerSync(answer(m)) {
			s.renew(g, m)
		}
	}
}
