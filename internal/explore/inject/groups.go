package inject

import (
	"context"
	"crypto/rand"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

// RejoinWithin is how long another member waits for the program to join again.
const RejoinWithin = 30 * time.Second

// VisitGroups is the fault that another member joins each of the program's groups, and leaves again. That member has no
// process, because one would take too long to start. The accident resumes after a while.
func (s *Steps) VisitGroups(resumeAfter time.Duration) {
	joined := sync.OnceFunc(func() { s.fault("another member joined the group") })
	var visits sync.WaitGroup
	for group, join := range s.Watch().Trace().Joins {
		g, err := s.env.Cluster.Group(group)
		if err != nil {
			continue
		}
		if keepsPartitions(g) {
			s.LeaveUnjudged("a revocation, because this group never moves a single partition. Give the input two partitions with --topic TOPIC:2")
		}
		visits.Go(func() { s.visit(g, join, joined) })
	}
	s.Sleep(resumeAfter)
	s.Resume()
	visits.Wait()
	if s.happened.Load() {
		s.Note("that member left")
	}
}

// keepsPartitions reports whether another member would take no partition away. Only eager assignors revoke all.
func keepsPartitions(g cluster.GroupState) bool {
	if g.Type == "classic" && g.Protocol != "cooperative-sticky" && g.Protocol != "stream" {
		return false
	}
	partitions := 0
	for _, m := range g.Members {
		for _, assigned := range m.Assigned {
			partitions += len(assigned)
		}
	}
	return partitions == 1
}

// visit joins a group as the program has, and leaves when the program has given up partitions. It calls joined as soon as
// the coordinator has admitted the member. Otherwise the program has only had a slow response.
func (s *Steps) visit(g cluster.GroupState, like kmsg.Request, joined func()) {
	ctx, cancel := context.WithTimeout(s.ctx, RejoinWithin)
	defer cancel()
	member := ""
	switch like := like.(type) {
	case *kmsg.JoinGroupRequest:
		member = s.joinClassic(ctx, g, *like, joined)
	case *kmsg.ConsumerGroupHeartbeatRequest:
		member = s.joinConsumers(ctx, g, *like, joined)
	}
	<-s.resumed
	notify.Sleep(ctx, SlowResponse)
	evict(s.env.Cluster, g, member)
}

// joinClassic returns when the other members have joined again. The leader among them assigns the partitions.
func (s *Steps) joinClassic(ctx context.Context, g cluster.GroupState, q kmsg.JoinGroupRequest, joined func()) (member string) {
	q.Version = 5 // the first response names the member
	q.MemberID = ""
	q.InstanceID = nil
	response, _ := engine.Of(s.env.Cluster).Ask(ctx, g.Coordinator, &q)
	first, _ := response.(*kmsg.JoinGroupResponse)
	if first == nil || first.ErrorCode != kerr.MemberIDRequired.Code {
		return ""
	}
	joined()
	q.MemberID = first.MemberID
	_, _ = engine.Of(s.env.Cluster).Ask(ctx, g.Coordinator, &q)
	return q.MemberID
}

// joinConsumers returns when the other members have had a heartbeat.
func (s *Steps) joinConsumers(ctx context.Context, g cluster.GroupState, q kmsg.ConsumerGroupHeartbeatRequest, joined func()) (member string) {
	q.MemberID = rand.Text()
	q.InstanceID = nil
	response, _ := engine.Of(s.env.Cluster).Ask(ctx, g.Coordinator, &q)
	if first, _ := response.(*kmsg.ConsumerGroupHeartbeatResponse); first != nil && first.ErrorCode == 0 {
		joined()
		notify.Sleep(ctx, time.Duration(first.HeartbeatIntervalMillis)*time.Millisecond)
	}
	return q.MemberID
}

// Members returns the members of all groups, and whether no group is in a rebalance.
func (s *Steps) Members() (ids []string, stable bool) {
	groups, err := s.env.Cluster.Groups()
	stable = err == nil
	for _, g := range groups {
		ids = append(ids, memberIDs(g)...)
		stable = stable && (g.State == "Stable" || len(g.Members) == 0)
	}
	return ids, stable
}

// HasStaticMember reports whether a member of a group has a group.instance.id.
func (s *Steps) HasStaticMember() bool {
	groups, _ := s.env.Cluster.Groups() // a closed cluster has none
	return slices.ContainsFunc(groups, func(g cluster.GroupState) bool {
		return slices.ContainsFunc(g.Members, func(m cluster.GroupMember) bool { return m.InstanceID != "" })
	})
}

func memberIDs(g cluster.GroupState) []string {
	return lists.Map(g.Members, func(m cluster.GroupMember) string { return m.ID })
}

// EvictAllBut ends the sessions of all members, except some.
func (s *Steps) EvictAllBut(kept []string) {
	groups, _ := s.env.Cluster.Groups() // a closed cluster has none
	for _, g := range groups {
		evict(s.env.Cluster, g, slices.DeleteFunc(memberIDs(g), func(id string) bool { return slices.Contains(kept, id) })...)
	}
}

// EndSessions ends the sessions and transactions of the program, as their timeouts would do later.
func (s *Steps) EndSessions() { EndSessions(s.env.Cluster, s.Watch()) }
