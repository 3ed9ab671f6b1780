package groups

import (
	"fmt"
	"time"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

const expiryKey = "expire-group-metadata"

// scheduleExpiry removes expired offsets and groups at regular intervals.
func (s *Shard) scheduleExpiry() {
	interval := durations.Millis(s.config.Settings.OffsetsRetentionCheckIntervalMs)
	s.ctx.Schedule(expiryKey, interval, func() (coordinator.Outcome, error) {
		s.scheduleExpiry()
		return coordinator.Outcome{Records: s.expired(), Splits: true}, nil
	})
}

// expired returns the tombstones of expired offsets and groups
// (GroupCoordinatorShard.cleanupGroupMetadata).
func (s *Shard) expired() []coordinator.Record {
	var records []coordinator.Record
	for _, g := range s.groups.All() {
		if g.kind() == share {
			continue // It has no offsets, but the share coordinator keeps its place (Group.shouldExpire).
		}
		var all bool
		records, all = s.expiredOffsets(g, records)
		if all && g.empty() {
			records = g.tombstones(records)
			g.cancelTimers(s)
		}
	}
	return records
}

// expiredOffsets adds the tombstones of a group's expired offsets. It reports whether all
// have expired (OffsetMetadataManager.cleanupExpiredOffsets).
func (s *Shard) expiredOffsets(g group, to []coordinator.Record) (records []coordinator.Record, all bool) {
	all = !s.offsets.transacting(g.id())
	offsets, ok := s.offsets.groups.Get(g.id())
	if !ok {
		return to, all
	}
	from := g.expiry()
	if from == nil {
		return to, false
	}
	now := s.ctx.Now().UnixMilli()
	retention := durations.Of(s.config.Settings.OffsetsRetentionMinutes, time.Minute).Milliseconds()
	for p, c := range offsets.All() {
		expired := now-from(c) >= retention
		if c.expires >= 0 {
			expired = now >= c.expires
		}
		if expired && !g.subscribed(p.topic) && !s.offsets.unstable(g.id(), p) {
			to = append(to, offsetTombstone(g.id(), p))
		} else {
			all = false
		}
	}
	return to, all
}

// topicsDeleted removes the offsets of deleted topics, whose ids it gets by name
// (GroupCoordinatorService.handleTopicsDeletion).
func (s *Shard) topicsDeleted(gone map[string][16]byte) {
	for _, id := range gone {
		s.deleting[id] = true
	}
	done := func(err error) {
		if err != nil {
			return // The operation is retried.
		}
		for _, id := range gone {
			delete(s.deleting, id)
		}
	}
	s.deletions++
	s.ctx.ScheduleRetried(fmt.Sprintf("topics-deleted-%d", s.deletions), 0, func() (coordinator.Outcome, error) {
		return coordinator.Outcome{Records: s.offsetsOf(gone), Splits: true, Done: done}, nil
	})
}

// offsetsOf returns the tombstones for offsets of deleted topics (onTopicsDeleted). Offsets
// of a newer topic with the same name stay.
func (s *Shard) offsetsOf(gone map[string][16]byte) []coordinator.Record {
	seen := map[groupPartition]bool{}
	var records []coordinator.Record
	add := func(at groupPartition, c committed) {
		if id, ok := gone[at.topic]; ok && (c.topicID == [16]byte{} || c.topicID == id) && !seen[at] {
			seen[at] = true
			records = append(records, offsetTombstone(at.group, at.topicPartition))
		}
	}
	for id, offsets := range s.offsets.groups.All() {
		for p, c := range offsets.All() {
			add(groupPartition{id, p}, c)
		}
	}
	for _, pending := range s.offsets.pending.All() {
		for at, c := range pending.All() {
			if _, ok := s.offsets.groups.at(timeline.Latest, at.group, at.topicPartition); !ok {
				add(at, c)
			}
		}
	}
	return records
}
