package groups

import (
	"maps"
	"math"
	"regexp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// regexChange is how a member's regular expression has changed.
type regexChange struct {
	changed bool
	// resolved is set if the topics of the new expression are already known.
	resolved bool
}

// updateRegex handles a new regular expression of the member, and resolves those of the
// group when it is time to (maybeUpdateRegularExpressions).
func (b *beat) updateRegex() (change regexChange, err error) {
	g, old, now := b.group, b.member.subscribedRegex(), b.updated.subscribedRegex()
	before := g.view(nil).subscribers()
	isNew := false // to the group
	if !same(b.member.regex, b.updated.regex) {
		change.changed = true
		if old != "" && before[old] == 1 {
			b.add(tombstone(consumerRegex, g.groupID, old))
		}
		switch {
		case now != "" && before[now] == 0:
			isNew = true
			if _, err := regexp.Compile(now); err != nil {
				return change, refuse(kerr.InvalidRegularExpression, "SubscribedTopicRegex `%s` is not a valid regular expression: %v.", now, err)
			}
		case now != "":
			_, change.resolved = g.regexes.Get(now)
		case old != "":
			change.resolved = true
		}
	}
	if isNew || len(before) > 0 {
		b.refreshRegexes(isNew)
	}
	return change, nil
}

// refreshRegexes schedules the resolution of the group's expressions, if it is time to.
func (b *beat) refreshRegexes(isNew bool) {
	g, s := b.group, b.shard
	if s.ctx.Scheduled(regexKey(g.groupID)) {
		return
	}
	last := g.lastResolved()
	since := time.Duration(math.MaxInt64)
	if last != nil {
		since = b.now.Sub(time.UnixMilli(last.timestamp))
	}
	// Expressions are resolved at most once in two heartbeats, which with the default
	// configs is Kafka's 10 s.
	if since <= 2*s.timers(g).heartbeat {
		return
	}
	after := g.view(b.updated).subscribers()
	refresh := isNew || len(after) != g.regexes.Len() || last == nil || last.version < s.topicsVersion() ||
		since > durations.Millis(s.config.Settings.GroupConsumerRegexRefreshIntervalMs)
	if refresh && len(after) > 0 {
		id, expressions := g.groupID, slices.Sorted(maps.Keys(after))
		mayDescribe := b.mayDescribe
		s.ctx.Schedule(regexKey(id), 0, func() (coordinator.Outcome, error) { return s.resolveRegexes(id, expressions, mayDescribe), nil })
	}
}

func regexKey(group string) string { return timerKey("regex", group) }

// lastResolved is any of the resolved regular expressions, or nil: all are resolved at
// the same time.
func (g *modernGroup) lastResolved() *resolvedRegex {
	for _, r := range g.regexes.All() {
		return r
	}
	return nil
}

// topicsVersion returns the version of the last metadata with a new topic
// (lastMetadataImageWithNewTopics).
func (s *Shard) topicsVersion() int64 {
	m := s.ctx.Image()
	if m == s.topics.image {
		return s.topics.version
	}
	if s.topics.image == nil || hasNewTopic(s.topics.image, m) {
		s.topics.version = int64(m.Index)
	}
	s.topics.image = m
	return s.topics.version
}

func hasNewTopic(old, m *election.Image) bool {
	for was := range m.Topics.Changes(old.Topics) {
		if was == nil {
			return true
		}
	}
	return false
}

// resolveRegexes finds the topics of the expressions, and gives the group a new epoch if
// they have changed (TopicRegexResolver, handleRegularExpressionsResult). As in Kafka, the group
// gets the topics that the member may describe whose heartbeat is the occasion.
func (s *Shard) resolveRegexes(id string, expressions []string, mayDescribe func(topic string) bool) coordinator.Outcome {
	g, err := s.modern(id, consumer, timeline.Latest)
	if err != nil {
		return coordinator.Outcome{} // It was deleted meanwhile.
	}
	image, now := s.ctx.Image(), s.ctx.Now()
	view := g.view(nil)
	subscribers := view.subscribers()
	var records []coordinator.Record
	bump := false
	for _, e := range expressions {
		if subscribers[e] == 0 {
			continue
		}
		r := resolve(e, image, now)
		if mayDescribe != nil {
			r.topics = slices.DeleteFunc(r.topics, func(t string) bool { return !mayDescribe(t) })
		}
		old := view.regexes[e]
		bump = bump || (old == nil && len(r.topics) > 0) || (old != nil && !slices.Equal(old.topics, r.topics))
		view.regexes[e] = r
		records = append(records, g.regexRecord(e, r))
	}
	hash := metadataHash(view.topics(), image)
	if bump || hash != g.metadata.Get().hash {
		epoch := g.epoch.Get() + 1
		records = append(records, s.newEpoch(g, epoch, epochMetadata{hash: hash}))
		g.checked(now, epoch)
	}
	return coordinator.Outcome{Records: records}
}

// resolve finds the topics whose whole names match an expression. Kafka uses RE2/J, which
// has the same syntax as Go.
func resolve(expression string, image *election.Image, now time.Time) *resolvedRegex {
	r := &resolvedRegex{topics: []string{}, timestamp: now.UnixMilli()}
	re, err := regexp.Compile(expression)
	if err != nil {
		return r
	}
	r.version = int64(image.Index)
	re.Longest()
	for _, name := range image.Topics.Names() {
		if at := re.FindStringIndex(name); at != nil && at[0] == 0 && at[1] == len(name) {
			r.topics = append(r.topics, name)
		}
	}
	return r
}

// seenTopics is the state of topicsVersion.
type seenTopics struct {
	image   *election.Image
	version int64
}

// checkTopicsAgain makes the groups check their subscribed topics again if one of these
// topics has changed, or the racks of brokers have.
func (s *Shard) checkTopicsAgain(old, m *election.Image) {
	racks := !sameRacks(old, m)
	changed := func(t string) bool { return racks || !sameTopic(old.Topics.Get(t), m.Topics.Get(t)) }
	for _, known := range s.groups.All() {
		if g := modern(known); g != nil && slices.ContainsFunc(g.view(nil).topics(), changed) {
			g.checkAgain()
		}
	}
}

func sameTopic(a, b *election.Topic) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a == b || a.ID == b.ID && slices.EqualFunc(a.Partitions, b.Partitions,
		func(p, q *election.Partition) bool { return p == q || slices.Equal(p.Replicas, q.Replicas) })
}

func sameRacks(a, b *election.Image) bool {
	return a != nil && b != nil && maps.EqualFunc(a.Brokers, b.Brokers, func(x, y *election.Broker) bool { return x.Rack == y.Rack })
}
