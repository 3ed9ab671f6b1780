package groups

import (
	"time"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// This file tells the user for whom a rebalance waits. It changes nothing in a group.

// awaitedMember is a member that holds up a rebalance.
type awaitedMember struct {
	id, clientID string
	// hasResponded is set if the member has sent a heartbeat during the rebalance, and so knows of it.
	hasResponded bool
	// left is the time until the group continues without the member.
	left time.Duration
}

// Awaited returns the members for which a group waits, by their ids, with the time until it stops waiting for each.
func (s *Shard) Awaited(group string) map[string]time.Duration {
	left := map[string]time.Duration{}
	for _, m := range s.awaited(group) {
		left[m.id] = m.left
	}
	return left
}

func (s *Shard) awaited(id string) []awaitedMember {
	known, _ := s.groups.Get(id)
	if g, isClassic := known.(*classicGroup); isClassic {
		return s.awaitedClassic(g)
	}
	if g := modern(known); g != nil && g.kind() != share { // The members of a share group do not wait for each other.
		return s.awaitedModern(g)
	}
	return nil
}

// awaitedClassic returns the members that have not joined again, or the leader until it sends the assignment.
func (s *Shard) awaitedClassic(g *classicGroup) (all []awaitedMember) {
	waited := s.ctx.Now().Sub(time.UnixMilli(g.since))
	for _, m := range g.all() {
		var limit time.Duration
		switch {
		case g.in(statePreparing) && m.join == nil:
			limit = s.ctx.Until(joinKey(g.groupID))
		case g.in(stateCompleting) && m.id == g.leader && m.sync == nil:
			limit = s.ctx.Until(syncKey(g.groupID))
		default:
			continue
		}
		session := s.ctx.Until(heartbeatKey(g.groupID, m.id))
		silence := durations.Millis(m.sessionMs) - session
		hasResponded := silence < waited-time.Millisecond // g.since is rounded down
		all = append(all, newAwaited(m.id, m.clientID, hasResponded, silence, session, limit))
	}
	if g.in(statePreparing) {
		for id := range g.pending { // They are no members yet, but their ids begin with their client ids.
			clientID := id[:len(id)-len(uuidSuffix)]
			all = append(all, newAwaited(id, clientID, false, 0, s.ctx.Until(heartbeatKey(g.groupID, id)), s.ctx.Until(joinKey(g.groupID))))
		}
	}
	return all
}

// awaits reports whether a member has not reached the epoch of the target assignment, or has to revoke partitions.
// A static member that has left for a while holds nobody up as long as it may keep its partitions.
func (g *modernGroup) awaits(m *modernMember) bool {
	if m.epoch != leaveStaticEpoch {
		return m.epoch < g.targetOf.Get().epoch || m.state == memberUnrevoked
	}
	target := g.targetFor(m)
	for id, partitions := range m.assigned {
		for p := range partitions {
			if !contains(target[id], p) {
				return true
			}
		}
	}
	return false
}

func (s *Shard) awaitedModern(g *modernGroup) (all []awaitedMember) {
	for _, id := range sortedKeys(g.members) {
		m, _ := g.members.Get(id)
		if !g.awaits(m) {
			continue
		}
		timeout := s.timers(g).session
		var limit time.Duration
		if m.state == memberUnrevoked {
			limit = s.ctx.Until(rebalanceKey(g.groupID, id))
		}
		if m.isClassic() {
			timeout = durations.Millis(m.classic.sessionMs)
			limit = max(s.ctx.Until(consumerJoinKey(g.groupID, id)), s.ctx.Until(consumerSyncKey(g.groupID, id)))
		}
		session := s.ctx.Until(sessionKey(g.groupID, id))
		hasResponded := limit > 0 // A member gets a time limit when it learns of the rebalance.
		all = append(all, newAwaited(id, m.clientID, hasResponded, timeout-session, session, limit))
	}
	return all
}

// longSilence is twice the longest interval between heartbeats that clients and Kafka have by default.
const longSilence = 10 * time.Second

// newAwaited takes the times since a member's last heartbeat, until its session ends, and until the rebalance times out.
// The last is 0 if there is no limit.
func newAwaited(id, clientID string, hasResponded bool, silence, session, limit time.Duration) awaitedMember {
	isSilent := !hasResponded || silence >= longSilence
	left := limit
	if limit == 0 || (isSilent && session < limit) {
		left = session
	}
	return awaitedMember{id, clientID, hasResponded, max(left, time.Millisecond)}
}

const (
	// respondWithin is how long a member may take to learn of a rebalance. By default, kafkajs sends no heartbeat during a fetch of 5 s.
	respondWithin = 8 * time.Second
	// takePartWithin is how much longer it may take to do its part. By default, kafka-go first completes a fetch of up to 10 s.
	takePartWithin = 12 * time.Second
)

// explainLater warns of the members for which a group waits too long, unless it is called again before that. Silent members
// are named after d, and the others takePartWithin later.
func (s *Shard) explainLater(group string, d time.Duration) {
	if s.config.Advise == nil {
		return
	}
	key := timerKey("awaited", group)
	s.ctx.Remind(key, d, func() {
		awaited := s.awaited(group)
		for _, m := range awaited {
			if !m.hasResponded {
				s.explain(group, m)
			}
		}
		if len(awaited) == 0 {
			return
		}
		s.ctx.Remind(key, takePartWithin, func() {
			for _, m := range s.awaited(group) {
				s.explain(group, m)
			}
		})
	})
}

func (s *Shard) explain(group string, m awaitedMember) {
	message := "a group waits for a silent member, as Kafka does until its next heartbeat or the end of its session: " +
		"if it was killed or is frozen, close consumers before their process ends, or shorten their session timeout; " +
		"if it is running, shorten its heartbeat interval"
	if m.hasResponded {
		message = "a group waits for a member that knows of the rebalance, but does not take part in it: " +
			"unless it has been killed since, it may wait for a fetch, so shorten its fetch wait (MaxWait in kafka-go); " +
			"or it is busy, so let it poll more often, and return sooner from its handlers and rebalance callbacks"
	}
	s.config.Advise.Warn(group+"\x00"+m.id, message, "group", group, "member", m.id, "clientID", m.clientID, "timeLeft", m.left.Round(time.Second))
}

// newEpoch returns the record of a group's new epoch, with which a rebalance begins.
func (s *Shard) newEpoch(g *modernGroup, epoch int32, m epochMetadata) coordinator.Record {
	s.explainModernLater(g)
	return g.epochRecord(epoch, m)
}

// explainModernLater allows for three heartbeats: one computes the assignment, one asks a member to revoke, and one confirms that.
func (s *Shard) explainModernLater(g *modernGroup) {
	t := s.timers(g)
	s.explainLater(g.groupID, max(respondWithin, t.assignment+3*t.heartbeat))
}
