package backstage

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/lag"
)

// timeToDescribeGroups is how long a failed test waits for coordinators and leaders.
const timeToDescribeGroups = 3 * time.Second

// LaggingGroups describes the consumer groups that lag, and the missing topics that clients have asked for, for a test that
// has failed. It returns "" if there are none, if the cluster is closed, or if it has no audit.
func (s *Stage) LaggingGroups() string {
	ctx, cancel := context.WithTimeout(context.Background(), timeToDescribeGroups)
	defer cancel()
	return s.laggingGroups(ctx)
}

func (s *Stage) laggingGroups(ctx context.Context) string {
	if s.HasEnded() {
		return ""
	}
	groups, _ := s.Ledger.Groups()
	for i, g := range groups {
		if ctx.Err() != nil { // The other groups would seem to have no coordinator.
			groups = groups[:i]
			break
		}
		g.Status = s.GroupStatus(ctx, g.ID)
		g.Partitions = s.withLogs(ctx, g.Partitions)
	}
	unknown := s.UnknownTopics(ctx)
	now := time.Now()
	return strings.TrimSpace(lag.Describe(groups, now) + "\n" + lag.DescribeUnknown(unknown, now))
}

// UnknownTopics returns the topics that clients have asked for, and that still do not exist.
func (s *Stage) UnknownTopics(ctx context.Context) []lag.UnknownTopic {
	_, unknown := s.Ledger.Groups()
	return slices.DeleteFunc(unknown, func(t lag.UnknownTopic) bool {
		_, err := s.LeaderLog(ctx, t.Name, 0)
		return !errors.Is(err, ErrUnknownTopic)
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
	return t.stage.LaggingGroups()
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
