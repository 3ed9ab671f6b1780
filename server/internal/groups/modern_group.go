package groups

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/internal/base/versioned"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// modernGroup is what consumer, share and streams groups have in common (ModernGroup).
// Everything that is persisted is in the timeline, and the rest is derived from it: the
// owner of a partition, the subscribed topics, the state.
type modernGroup struct {
	groupID string
	types   recordTypes
	epoch   versioned.Value[int32]
	// metadata is what the epoch was made for.
	metadata versioned.Value[epochMetadata]
	members  versioned.Map[string, *modernMember]
	target   versioned.Map[string, assignor.Assignment]
	// targetOf is the group epoch that target was computed for.
	targetOf versioned.Value[targetMetadata]

	// Only consumer groups have regular expressions.
	regexes versioned.Map[string, *resolvedRegex]
	// oldMetadata is set while the log holds a record of type 4, which has to be removed.
	oldMetadata versioned.Value[bool]

	// states are the partitions that the share coordinator knows; only share groups
	// have any.
	states versioned.Value[*shareStates]

	// topology and app are for streams groups only. The first member sets the topology.
	topology versioned.Value[*topology]
	app      *application

	// refresh is the time and the epoch at which the subscribed topics are checked
	// again; the zero value means now (ModernGroup.DeadlineAndEpoch).
	refresh struct {
		at    time.Time
		epoch int32
	}
}

// epochMetadata is what a group epoch depends on, besides the members.
type epochMetadata struct {
	hash int64 // the metadataHash of the topics
	// validated is the epoch of the topology if all of its topics exist, or -1, and configs are
	// those of the assignor. Only streams groups have them.
	validated int32
	configs   []keyValue
}

var noEpochMetadata = epochMetadata{validated: -1}

// newModern returns an empty group that is not in the shard yet. Its first epoch is 1
// and has its (empty) assignment, so the first change makes epoch 2.
func (s *Shard) newModern(id string, k kind) *modernGroup {
	r := s.ctx.Timeline()
	return &modernGroup{
		groupID:     id,
		types:       modernTypes[slices.IndexFunc(modernTypes, func(t recordTypes) bool { return t.kind == k })],
		epoch:       timeline.NewValue[int32](r, 1),
		metadata:    timeline.NewValue(r, noEpochMetadata),
		members:     timeline.NewMap[string, *modernMember](r),
		target:      timeline.NewMap[string, assignor.Assignment](r),
		targetOf:    timeline.NewValue(r, targetMetadata{epoch: 1}),
		regexes:     timeline.NewMap[string, *resolvedRegex](r),
		oldMetadata: timeline.NewValue(r, false),
		states:      timeline.NewValue(r, &shareStates{}),
		topology:    timeline.NewValue[*topology](r, nil),
		app:         &application{offsets: map[string]taskOffsets{}},
	}
}

// group returns the group with the rules of its kind.
func (g *modernGroup) group() group {
	switch g.kind() {
	case share:
		return shareGroup{g}
	case streams:
		return streamsGroup{consumerGroup{g}}
	default:
		return consumerGroup{g}
	}
}

// modern returns the modernGroup of a consumer, share or streams group, and nil for others.
func modern(g group) *modernGroup {
	switch g := g.(type) {
	case consumerGroup:
		return g.modernGroup
	case shareGroup:
		return g.modernGroup
	case streamsGroup:
		return g.modernGroup
	}
	return nil
}

// modern is ofKind for consumer, share and streams groups.
func (s *Shard) modern(id string, k kind, asOf int64) (*modernGroup, error) {
	g, err := s.ofKind(id, k, asOf)
	return modern(g), err
}

func (g *modernGroup) id() string       { return g.groupID }
func (g *modernGroup) kind() kind       { return g.types.kind }
func (g *modernGroup) protocol() string { return string(g.kind()) }
func (g *modernGroup) empty() bool      { return g.members.Len() == 0 }
func (g *modernGroup) unloaded()        {}

// member finds a member; UNKNOWN_MEMBER_ID.
func (g *modernGroup) member(id string) (*modernMember, error) {
	return g.memberAt(id, timeline.Latest)
}

func (g *modernGroup) memberAt(id string, asOf int64) (*modernMember, error) {
	m, ok := g.members.GetAt(asOf, id)
	if !ok {
		return nil, refuse(kerr.UnknownMemberID, "Member %s is not a member of group %s.", id, g.groupID)
	}
	return m, nil
}

// membersAt returns the members as of an offset of the shard's log, by id.
func (g *modernGroup) membersAt(asOf int64) []*modernMember {
	return slices.SortedFunc(maps.Values(maps.Collect(g.members.AllAt(asOf))), byID)
}

func byID(a, b *modernMember) int { return cmp.Compare(a.id, b.id) }

// static finds the static member of an instance id, or nil.
func (g *modernGroup) static(instanceID *string) *modernMember {
	if instanceID == nil {
		return nil
	}
	for _, m := range g.members.All() {
		if same(m.instanceID, instanceID) {
			return m
		}
	}
	return nil
}

// taken reports whether a member owns the partition or still has to revoke it.
func (g *modernGroup) taken(id log.TopicID, p int32) bool {
	for _, m := range g.members.All() {
		if _, ok := m.owns(id, p); ok {
			return true
		}
	}
	return false
}

// targetFor is a member's target assignment. A static member that replaces another one
// has the target of that one until it has its own.
func (g *modernGroup) targetFor(m *modernMember) assignor.Assignment {
	id := m.id
	if m.instanceID != nil {
		old := g.static(m.instanceID)
		if old == nil {
			return assignor.Assignment{}
		}
		id = old.id
	}
	a, _ := g.target.Get(id)
	return a
}

// stale reports whether the subscribed topics have to be checked.
func (g *modernGroup) stale(now time.Time) bool {
	return !now.Before(g.refresh.at) || g.epoch.Get() < g.refresh.epoch
}

// checked notes that the topics have been checked for an epoch.
func (g *modernGroup) checked(now time.Time, epoch int32) {
	g.refresh.at, g.refresh.epoch = now.Add(math.MaxInt32*time.Millisecond), epoch
}

// checkAgain makes the next heartbeat check the subscribed topics.
func (g *modernGroup) checkAgain() { g.refresh.at, g.refresh.epoch = time.Time{}, 0 }

func (g *modernGroup) subscribed(topic string) bool {
	for _, m := range g.members.All() {
		if _, ok := slices.BinarySearch(m.topics, topic); ok {
			return true
		}
	}
	for _, r := range g.regexes.All() {
		if _, ok := slices.BinarySearch(r.topics, topic); ok {
			return true
		}
	}
	return false
}

// tombstones remove the group and all of its members.
func (g *modernGroup) tombstones(to []coordinator.Record) []coordinator.Record {
	return g.removal(to, sortedKeys(g.members))
}

// removal adds the tombstones of a group with these members, in the order that
// replayTombstone requires.
func (g *modernGroup) removal(to []coordinator.Record, members []string) []coordinator.Record {
	each := func(typ int16, names []string) {
		for _, name := range names {
			to = append(to, tombstone(typ, g.groupID, name))
		}
	}
	each(g.types.current, members)
	each(g.types.targetMember, members)
	to = append(to, tombstone(g.types.target, g.groupID))
	each(g.types.member, members)
	each(consumerRegex, sortedKeys(g.regexes))
	return append(to, tombstone(g.types.other, g.groupID), tombstone(g.types.group, g.groupID))
}

func sortedKeys[V any](m versioned.Map[string, V]) []string {
	keys := make([]string, 0, m.Len())
	for k := range m.All() {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}

// contains reports whether a partition is in an ascending list.
func contains(ps []int32, p int32) bool {
	_, ok := slices.BinarySearch(ps, p)
	return ok
}
