package groups

import (
	"fmt"
	"time"
	"uuid"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/once"
	"github.com/minikafka/minikafka/internal/base/versioned"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// Config configures the shards of a broker.
type Config struct {
	// Settings are the broker's configs.
	Settings configs.BrokerSettings
	// Group returns the configs of a group (resource type GROUP).
	Group func(id string) configs.GroupValues
	// Advise explains what holds a client up. It and Offsets are nil if the broker belongs to no cluster.
	Advise once.Advise
	// Offsets returns the log start and the high watermark of any partition. Both are 0 if it has no leader.
	Offsets func(topic string, partition int32) (start, end int64)
}

// Client is the sender of a request.
type Client struct {
	// ID is the client id, "" for null.
	ID string
	// Host is the client's address as shown in group descriptions, such as /127.0.0.1.
	Host string
	// Version is the version of the request.
	Version int16
	// MayDescribe reports whether the client may see a topic; nil means all topics.
	MayDescribe func(topic string) bool
}

// Shard holds the groups of one partition of __consumer_offsets, and their offsets.
// It is a [coordinator.Shard].
type Shard struct {
	ctx     coordinator.Context
	config  Config
	groups  versioned.Map[string, group]
	offsets *offsetStore
	// image is the newest metadata that Changed has handled.
	image     *election.Image
	deletions int // number of the last timer of topicsDeleted
	// deleting has the ids of deleted topics until the tombstones of their offsets are committed.
	deleting map[[16]byte]bool
	topics   seenTopics
	// asked is the time of the last request to the share coordinator to initialize
	// partitions, by share group.
	asked map[string]time.Time
}

// New returns a shard without groups.
func New(ctx coordinator.Context, c Config) *Shard {
	r := ctx.Timeline()
	return &Shard{
		ctx: ctx, config: c, groups: timeline.NewMap[string, group](r), offsets: newOffsetStore(r), asked: map[string]time.Time{},
		deleting: map[[16]byte]bool{},
	}
}

// kind is a group's type (Group.GroupType).
type kind string

const (
	classic  kind = "classic"
	consumer kind = "consumer"
	share    kind = "share"
	streams  kind = "streams"
)

// group is a group of any type (Kafka's Group). asOf is the offset of the shard's log whose state is read: the last committed
// one, or timeline.Latest.
type group interface {
	id() string
	kind() kind
	// state returns the name of the state in ListGroups.
	state(asOf int64) string
	// protocol returns the protocol type, or "".
	protocol() string
	// empty reports whether the group has no members.
	empty() bool
	// subscribed reports whether members are, or may be, subscribed to a topic.
	subscribed(topic string) bool
	// checkCommit refuses commits of unknown or outdated members. It returns a check for each
	// partition; nil allows all.
	checkCommit(c commit) (partitionCheck, error)
	// checkFetch refuses to return offsets to unknown or outdated members. A nil id means
	// that the client is no member.
	checkFetch(memberID *string, memberEpoch int32, asOf int64) error
	checkOffsetDelete() error
	// tombstones adds the records that remove the group.
	tombstones(to []coordinator.Record) []coordinator.Record
	// expiry returns the start of an offset's retention time (Unix ms). A nil function means
	// that the group's offsets do not expire now.
	expiry() func(committed) int64
	// loaded schedules the group's timers after the log has been replayed.
	loaded(s *Shard)
	// unloaded answers waiting requests with NOT_COORDINATOR.
	unloaded()
	// cancelTimers cancels the group's timers before the group is deleted.
	cancelTimers(s *Shard)
}

// commit is the sender of an offset commit.
type commit struct {
	memberID      string
	instanceID    *string
	generation    int32 // or member epoch
	transactional bool
	version       int16 // of the request
}

// partitionCheck refuses a commit for one partition, and with it the whole request
// (CommitPartitionValidator).
type partitionCheck func(topic string, topicID [16]byte, partition int32) error

// group finds a group as of an offset of the shard's log; GROUP_ID_NOT_FOUND.
func (s *Shard) group(id string, asOf int64) (group, error) {
	g, ok := s.groups.GetAt(asOf, id)
	if !ok {
		return nil, fmt.Errorf("groups: group %q not found: %w", id, kerr.GroupIDNotFound)
	}
	return g, nil
}

// ofKind finds a group of a kind as of an offset of the shard's log; GROUP_ID_NOT_FOUND.
func (s *Shard) ofKind(id string, k kind, asOf int64) (group, error) {
	g, ok := s.groups.GetAt(asOf, id)
	switch {
	case !ok:
		return nil, refuse(kerr.GroupIDNotFound, "Group %s not found.", id)
	case g.kind() != k:
		return nil, refuse(kerr.GroupIDNotFound, "Group %s is not a %s group.", id, k)
	}
	return g, nil
}

// Replay applies a record (GroupCoordinatorShard.replay). Like Kafka, it skips records of
// unknown types.
func (s *Shard) Replay(at coordinator.Position, r coordinator.Record) error {
	typ, err := versionOf("a key", r.Key)
	if err != nil {
		return err
	}
	switch typ {
	case offsetCommitV0, offsetCommit:
		return s.replayOffset(at, r)
	case groupMetadata:
		return s.replayClassic(r)
	}
	for _, types := range modernTypes {
		if types.has(typ) {
			return s.replayModern(types, typ, r)
		}
	}
	s.ctx.Logger().Warn("skipped a record of an unknown type", "type", typ, "offset", at.Offset)
	return nil
}

// ReplayMarker ends a producer's transaction.
func (s *Shard) ReplayMarker(producerID int64, _ int16, commit bool) error {
	s.offsets.end(producerID, commit)
	return nil
}

// Loaded starts timers (GroupCoordinatorShard.onLoaded).
func (s *Shard) Loaded() {
	s.image = s.ctx.Image()
	for _, g := range s.groups.All() {
		g.loaded(s)
	}
	s.scheduleExpiry()
}

// Unloaded answers waiting requests, so that clients look for another coordinator.
func (s *Shard) Unloaded() {
	for _, g := range s.groups.All() {
		g.unloaded()
	}
}

// Changed removes the offsets of deleted topics and makes groups check their topics.
func (s *Shard) Changed(m *election.Image) {
	old := s.image
	s.image = m
	s.checkTopicsAgain(old, m)
	s.forgetDeletedTopics()
	if s.offsets.empty() {
		return
	}
	if deleted := findDeletedTopics(old, m); len(deleted) > 0 {
		s.topicsDeleted(deleted)
	}
}

// findDeletedTopics returns the ids of the topics that only the old image has, by name.
func findDeletedTopics(old, m *election.Image) map[string][16]byte {
	deleted := map[string][16]byte{}
	for was, now := range m.Topics.Changes(old.Topics) {
		if now == nil {
			deleted[was.Name] = was.ID
		}
	}
	return deleted
}

// uuidSuffix has the form of the end of a member id.
const uuidSuffix = "-00000000-0000-0000-0000-000000000000"

// longestPrefix is how much of a client id a member id has room for: ids are stored as
// strings of at most 32,767 bytes.
const longestPrefix = 1<<15 - 1 - len(uuidSuffix)

// newMemberID makes a member id from a client id or an instance id.
func newMemberID(prefix string) string {
	return prefix[:min(len(prefix), longestPrefix)] + "-" + uuid.NewV4().String()
}
