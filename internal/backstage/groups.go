package backstage

import (
	"context"
	"errors"
	"time"

	"github.com/minikafka/minikafka/internal/lag"
)

// timeToDescribeGroups is how long a failed test waits for coordinators and leaders.
const timeToDescribeGroups = 3 * time.Second

// LaggingGroups describes the consumer groups that lag, for a test that has failed. It returns "" if there are none, if the
// cluster is closed, or if it has no audit.
func (s *Stage) LaggingGroups() string {
	ctx, cancel := context.WithTimeout(context.Background(), timeToDescribeGroups)
	defer cancel()
	return s.laggingGroups(ctx)
}

func (s *Stage) laggingGroups(ctx context.Context) string {
	if s.HasEnded() {
		return ""
	}
	groups := s.Ledger.Groups()
	for i, g := range groups {
		if ctx.Err() != nil { // The other groups would seem to have no coordinator.
			groups = groups[:i]
			break
		}
		g.Status = s.GroupStatus(ctx, g.ID)
		g.Partitions = s.withLogs(ctx, g.Partitions)
	}
	return lag.Describe(groups, time.Now())
}

// withLogs adds the offsets of the leaders, and leaves out the partitions of deleted topics.
func (s *Stage) withLogs(ctx context.Context, partitions []lag.Partition) (existing []lag.Partition) {
	for _, p := range partitions {
		l, err := s.LeaderLog(ctx, p.Topic, p.Number)
		if err == nil {
			p.Log = &lag.Log{Start: l.Start, LastStable: l.LastStable, HighWatermark: l.HighWatermark, End: l.End}
		}
		if !errors.Is(err, ErrUnknownTopic) {
			existing = append(existing, p)
		}
	}
	return existing
}

// WithGroups adds [Stage.LaggingGroups] to the text of a failure.
func (s *Stage) WithGroups(failure string) string {
	if groups := s.LaggingGroups(); groups != "" {
		return failure + "\n\n" + groups
	}
	return failure
}
