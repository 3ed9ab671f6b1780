package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/lag"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/cluster"
)

// timeToDescribeGroups is how long a failed test waits for coordinators and leaders.
const timeToDescribeGroups = 3 * time.Second

// LaggingGroups describes the consumer groups that lag, and the missing topics that clients have asked for, for a test that
// has failed. It returns "" if there are none, or if the cluster is closed.
func (s *Stage) LaggingGroups() string { return s.Owner().describeGroups() }

func (t *Test) describeGroups() string {
	unlock := t.lock()
	since := t.past.ended
	unlock()
	ctx, cancel := context.WithTimeout(context.Background(), timeToDescribeGroups)
	defer cancel()
	return t.stage.laggingGroups(ctx, since)
}

// laggingGroups only names the groups that have been idle since some time, because they belong to finished tests.
func (s *Stage) laggingGroups(ctx context.Context, since time.Time) string {
	if s.HasEnded() {
		return ""
	}
	watched, _ := s.Ledger.Groups()
	groups := s.withState(ctx, watched, since)
	unknown := s.UnknownTopics(ctx)
	// The other groups come last, because a paused broker may use up the time.
	ids, err := s.GroupIDs(ctx)
	var others []*lag.Group
	for _, id := range ids {
		if !slices.ContainsFunc(watched, func(g *lag.Group) bool { return g.ID == id }) {
			// A cluster that runs elsewhere has the groups of other people.
			others = append(others, &lag.Group{ID: id, IsUnrelated: !s.Can(ControlNodes)})
		}
	}
	others = slices.DeleteFunc(s.withState(ctx, others, since), func(g *lag.Group) bool { return len(g.Partitions) == 0 })
	now := time.Now()
	text := lag.Describe(append(groups, others...), now)
	if text == "" && err != nil && ctx.Err() == nil {
		text = fmt.Sprintf("It is unknown whether a consumer group lags: %v.", err)
	}
	return basis.List("\n", text, lag.DescribeUnknown(unknown, now), s.Ledger.DescribeDenials(since))
}

// withState adds what coordinators and leaders know to the groups, and leaves out those for which no time is left.
func (s *Stage) withState(ctx context.Context, groups []*lag.Group, since time.Time) []*lag.Group {
	for i, g := range groups {
		if ctx.Err() != nil { // The other groups would seem to have no coordinator.
			return groups[:i]
		}
		g.SetStatus(s.groupStatus(ctx, g.ID))
		g.Partitions = s.withLogs(ctx, g.Partitions)
		g.IsUnrelated = g.IsUnrelated || g.IsIdleSince(since)
	}
	return groups
}

func (s *Stage) groupStatus(ctx context.Context, id string) lag.Status {
	g, err := s.AskAboutGroup(ctx, id)
	if err != nil {
		return lag.Status{NoCoordinator: err.Error()}
	}
	clients := lists.Map(g.Members, func(m cluster.GroupMember) string { return m.ClientID })
	offsets := lists.Map(g.Offsets, func(o cluster.GroupOffset) lag.Partition {
		return lag.Partition{Topic: o.Topic, Number: o.Partition, Committed: o.Offset}
	})
	return lag.Status{
		Coordinator: g.Coordinator, Type: g.Type, ProtocolType: g.ProtocolType, State: g.State,
		Clients: clients, Offsets: offsets,
	}
}

// UnknownTopics returns the topics that clients have asked for, and that still do not exist.
func (s *Stage) UnknownTopics(ctx context.Context) []lag.UnknownTopic {
	_, unknown := s.Ledger.Groups()
	return slices.DeleteFunc(unknown, func(t lag.UnknownTopic) bool {
		_, err := s.LeaderLog(ctx, t.Name, 0)
		return !errors.Is(err, cluster.ErrUnknownTopic)
	})
}

// groupsError is a timeout whose text has [Stage.LaggingGroups].
type groupsError struct{ error }

func (e groupsError) Unwrap() error { return e.error }

// NoteFailure records an error that the test prints as it fails.
func (t *Test) NoteFailure(err error) {
	if _, is := errors.AsType[groupsError](err); is {
		defer t.lock()()
		t.hasShownGroups = true
	}
}

// LaggingGroups is [Stage.LaggingGroups], unless the test has failed with an error that describes them.
func (t *Test) LaggingGroups() string {
	unlock := t.lock()
	hasShown := t.hasShownGroups
	unlock()
	if hasShown {
		return ""
	}
	return t.describeGroups()
}

// withLogs adds the offsets of the leaders, and leaves out the partitions of deleted topics.
func (s *Stage) withLogs(ctx context.Context, partitions []lag.Partition) (existing []lag.Partition) {
	for _, p := range partitions {
		l, err := s.LeaderLog(ctx, p.Topic, p.Number)
		if err == nil {
			p.Log = &lag.Log{Start: l.Start, LastStable: l.LastStable, HighWatermark: l.HighWatermark, End: l.End}
		}
		if !errors.Is(err, cluster.ErrUnknownTopic) {
			existing = append(existing, p)
		}
	}
	return existing
}
