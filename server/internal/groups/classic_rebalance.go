package groups

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// Keys of timers.
func heartbeatKey(group, member string) string { return "heartbeat-" + group + "-" + member }
func joinKey(group string) string              { return "join-" + group }
func syncKey(group string) string              { return "sync-" + group }

// minRejoinWait is the shortest time between two checks whether a static member has
// rejoined.
const minRejoinWait = 100 * time.Millisecond

// schedule runs f after d, unless the group has been deleted or replaced meanwhile.
func (s *Shard) schedule(g *classicGroup, key string, d time.Duration, f func() coordinator.Outcome) {
	s.ctx.Schedule(key, d, func() (coordinator.Outcome, error) {
		if s.classic(g.groupID) == g {
			return f(), nil
		}
		// The group returns if its replacement cannot be written.
		return coordinator.Outcome{Done: func(err error) {
			if err != nil && !s.ctx.Scheduled(key) {
				s.schedule(g, key, coordinator.RetryAfter, f)
			}
		}}, nil
	})
}

// rebalanceOrComplete starts a rebalance, or completes the current one if all members have
// joined.
func (s *Shard) rebalanceOrComplete(g *classicGroup, reason string) coordinator.Outcome {
	if g.in(stateStable, stateCompleting, stateEmpty) {
		return s.rebalance(g, reason)
	}
	return s.completeIfJoined(g)
}

// rebalance starts a rebalance (prepareRebalance). An empty group waits for more members.
func (s *Shard) rebalance(g *classicGroup, reason string) coordinator.Outcome {
	if g.in(stateCompleting) {
		s.answerSyncs(g, kerr.RebalanceInProgress)
	}
	clear(g.unsynced)
	s.ctx.Cancel(syncKey(g.groupID))
	s.explainLater(g.groupID, respondWithin)
	first := g.in(stateEmpty)
	g.enter(statePreparing)
	s.ctx.Logger().Info("rebalance", "group", g.groupID, "generation", g.generation, "reason", reason)
	if first {
		delay := durations.Millis(s.config.Settings.GroupInitialRebalanceDelayMs)
		s.awaitFirst(g, delay, max(g.rebalanceTimeout()-delay, 0))
		return coordinator.Outcome{}
	}
	if g.allJoined() {
		return s.completeJoin(g)
	}
	s.completeAfter(g, g.rebalanceTimeout())
	return coordinator.Outcome{}
}

// awaitFirst completes the first rebalance after a delay. If members have joined during the
// delay, it waits again, but not longer than remaining in total
// (tryCompleteInitialRebalanceElseSchedule).
func (s *Shard) awaitFirst(g *classicGroup, delay, remaining time.Duration) {
	s.schedule(g, joinKey(g.groupID), delay, func() coordinator.Outcome {
		if g.in(statePreparing) && g.grown && remaining > 0 {
			g.grown = false
			next := min(durations.Millis(s.config.Settings.GroupInitialRebalanceDelayMs), remaining)
			s.awaitFirst(g, next, max(remaining-delay, 0))
			return coordinator.Outcome{}
		}
		return s.completeIfPreparing(g)
	})
}

// completeAfter completes a rebalance after d, without the members that have not rejoined.
func (s *Shard) completeAfter(g *classicGroup, d time.Duration) {
	s.schedule(g, joinKey(g.groupID), d, func() coordinator.Outcome { return s.completeIfPreparing(g) })
}

func (s *Shard) completeIfPreparing(g *classicGroup) coordinator.Outcome {
	if g.in(statePreparing) {
		return s.completeJoin(g)
	}
	return coordinator.Outcome{}
}

// completeIfJoined completes a rebalance if all members have joined. The first rebalance of
// an empty group waits for its delay.
func (s *Shard) completeIfJoined(g *classicGroup) coordinator.Outcome {
	if g.previous != stateEmpty && g.allJoined() {
		return s.completeIfPreparing(g)
	}
	return coordinator.Outcome{}
}

// completeJoin starts a generation with the members that have joined
// (completeClassicGroupJoin). Dynamic members that have not rejoined are removed; static
// members stay until their sessions end.
func (s *Shard) completeJoin(g *classicGroup) coordinator.Outcome {
	s.ctx.Cancel(joinKey(g.groupID))
	for _, m := range g.all() {
		if m.join == nil && m.instanceID == nil {
			g.remove(m.id)
			s.ctx.Cancel(heartbeatKey(g.groupID, m.id))
			s.ctx.Logger().Info("member removed: it did not rejoin", "group", g.groupID, "member", m.id)
		}
	}
	if len(g.members) > 0 && !g.electJoined() {
		// No static member has rejoined: wait until they do, or their sessions end.
		s.completeAfter(g, max(g.rebalanceTimeout(), minRejoinWait))
		return coordinator.Outcome{}
	}
	g.nextGeneration()
	if g.in(stateEmpty) {
		return coordinator.Outcome{
			Records: []coordinator.Record{groupRecord(g, nil)}, Applied: true,
			Done: func(err error) {
				if err != nil {
					s.ctx.Logger().Warn("an empty group was not persisted", "group", g.groupID, "error", err)
				}
			},
		}
	}
	for _, m := range g.all() {
		g.answerJoin(m, g.joinedWithMembers(m))
		s.renew(g, m)
		m.isNew = false
		g.unsynced[m.id] = struct{}{}
	}
	s.expireSync(g)
	s.explainLater(g.groupID, respondWithin)
	return coordinator.Outcome{}
}

// expireSync removes members that do not send SyncGroup in time (expirePendingSync).
func (s *Shard) expireSync(g *classicGroup) {
	generation := g.generation
	s.schedule(g, syncKey(g.groupID), g.rebalanceTimeout(), func() coordinator.Outcome {
		if g.generation != generation || !g.in(stateCompleting, stateStable) || len(g.unsynced) == 0 {
			return coordinator.Outcome{}
		}
		for id := range g.unsynced {
			g.remove(id)
			s.ctx.Cancel(heartbeatKey(g.groupID, id))
		}
		return s.rebalance(g, "members did not sync in time")
	})
}

// renew restarts a member's session.
func (s *Shard) renew(g *classicGroup, m *classicMember) {
	s.expireAfter(g, m.id, durations.Millis(m.sessionMs))
}

// expireAfter removes a member or a pending id after d, unless it is renewed
// (expireClassicGroupMemberHeartbeat).
func (s *Shard) expireAfter(g *classicGroup, id string, d time.Duration) {
	s.schedule(g, heartbeatKey(g.groupID, id), d, func() coordinator.Outcome {
		m := g.members[id]
		if _, ok := g.pending[id]; !ok && (m == nil || m.excused()) {
			return coordinator.Outcome{}
		}
		if m != nil {
			s.ctx.Logger().Info("member removed: its session has timed out", "group", g.groupID, "member", id)
			g.answerJoin(m, joinError(noMemberID, kerr.UnknownMemberID))
		}
		g.remove(id)
		switch {
		case m != nil && g.in(stateStable, stateCompleting):
			return s.rebalance(g, "the session of member "+id+" timed out")
		case g.allJoined():
			return s.completeIfPreparing(g)
		}
		return coordinator.Outcome{}
	})
}
