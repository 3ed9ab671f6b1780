package powercuts

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
)

// The oracle never asks a broker what it has synced. It only concludes what the manual makes certain, so for many
// records it allows both outcomes.

// topic has one partition, with a replica on each broker.
type topic struct {
	name                   string
	flushMessages, flushMs int64
	configuredAt           time.Duration
	// mayHaveSynced is set once its configs can have asked for a sync.
	mayHaveSynced bool

	records   []*record
	deletions []*deletion
}

type record struct {
	value          string
	sentAt         time.Duration
	acknowledgedBy atomic.Pointer[broker]
	// isBystander is the manual's exception. The record may ask for no sync. A sync for flush.ms saves the whole file,
	// and so can save that record without meeting the disk's faults.
	isBystander bool
}

type deletion struct {
	endedAt atomic.Pointer[time.Duration] // nil while the deletion may still take effect
}

type broker struct {
	cluster.Node
	disk                               minikafka.Disk
	diskSetAt, startedAt, poweredOffAt time.Duration
	crashes                            int
	copies                             map[*record]*recordCopy
}

// recordCopy is what the oracle knows of a record on one broker. A time of 0 means "not yet".
type recordCopy struct {
	// isHeld is set if the broker's log has the record, and changedAt is when that was last seen to change.
	isHeld    bool
	changedAt time.Duration
	// isSynced is set if the sync of that change has certainly ended.
	isSynced bool
	// savedAt is when the record was first both held and synced.
	savedAt time.Duration
}

func (b *broker) isRunning() bool { return b.State() == minikafka.Running }

func (b *broker) copyOf(r *record) *recordCopy {
	if b.copies[r] == nil {
		b.copies[r] = new(recordCopy)
	}
	return b.copies[r]
}

// mayDelete reports whether a deletion of the topic can have reached a record.
func (t *topic) mayDelete(r *record) bool {
	return slices.ContainsFunc(t.deletions, func(d *deletion) bool {
		endedAt := d.endedAt.Load()
		return endedAt == nil || *endedAt >= r.sentAt
	})
}

// look brings the oracle up to date. In the moment before, everything happens that needs no time. The moment after it
// gives the next step a time of its own.
func (h *history) look() {
	time.Sleep(time.Microsecond)
	for _, topic := range h.topics {
		topic.mayHaveSynced = topic.mayHaveSynced || topic.flushMs != off || topic.flushMessages <= int64(len(topic.records))
		asksForEachRecord := topic.flushMs != off || topic.flushMessages == 1
		for _, r := range topic.records {
			r.isBystander = r.isBystander || (h.hasHadFlushMs && !asksForEachRecord)
		}
		for _, b := range h.brokers {
			if b.isRunning() {
				h.lookAtLog(b, topic)
			}
		}
	}
	time.Sleep(time.Microsecond)
}

func (h *history) lookAtLog(b *broker, topic *topic) {
	values := h.valuesOn(b, topic)
	var log []*record // in the order of the offsets
	for _, value := range values {
		log = append(log, topic.records[slices.IndexFunc(topic.records, func(r *record) bool { return r.value == value })])
	}
	for _, r := range topic.records {
		if c, isHeld := b.copyOf(r), slices.Contains(log, r); c.isHeld != isHeld {
			c.isHeld = isHeld
			c.changedAt = h.now()
			c.isSynced = false
		}
	}
	for _, r := range topic.records {
		c := b.copyOf(r)
		c.isSynced = c.isSynced || h.isSyncedByFlushMs(b, topic, c)
		if c.isHeld {
			c.isSynced = c.isSynced || h.isSyncedByFlushMessages(b, topic, log[slices.Index(log, r):])
		}
		if c.isHeld && c.isSynced && c.savedAt == 0 {
			c.savedAt = h.now()
		}
		h.checkFailingSync(b, r)
	}
}

// isSyncedByFlushMs follows flush.ms: "Time after which new records, high watermarks and deletions are synced".
func (h *history) isSyncedByFlushMs(b *broker, topic *topic, c *recordCopy) bool {
	if topic.flushMs == off || c.changedAt == 0 {
		return false
	}
	countsFrom := max(c.changedAt, topic.configuredAt, b.startedAt)
	return h.hasSyncEnded(b, countsFrom+time.Duration(topic.flushMs)*ms)
}

// isSyncedByFlushMessages follows flush.messages: "Records after which the file is synced; with 1 an append is acknowledged
// after its sync". It is about the first of the records with which a log ends.
func (h *history) isSyncedByFlushMessages(b *broker, topic *topic, tail []*record) bool {
	// A broker that has crashed may have forgotten its count.
	counted := slices.DeleteFunc(slices.Clone(tail), func(r *record) bool { return r.sentAt <= b.startedAt })
	if int64(len(counted)) < topic.flushMessages {
		return false
	}
	last := counted[topic.flushMessages-1]
	if last.sentAt <= topic.configuredAt {
		return false
	}
	isAcknowledged := topic.flushMessages == 1 && last.acknowledgedBy.Load() == b
	return isAcknowledged || h.hasSyncEnded(b, b.copyOf(last).changedAt)
}

// mostCommits is for how many commits a send or a sync can wait on a slow disk: one in progress, a checkpoint, one more, and
// its own. The manual has no such bound, so the oracle assumes this one.
const mostCommits = 4

// hasSyncEnded reports whether a sync that was due at some time has certainly ended.
func (h *history) hasSyncEnded(b *broker, dueAt time.Duration) bool {
	return h.now() > max(dueAt, b.diskSetAt)+mostCommits*(b.disk.SlowWrites+b.disk.SlowSyncs)
}

// mayHaveFailedSync reports whether a broker can have reached the sync that its disk fails.
func (h *history) mayHaveFailedSync(b *broker) bool {
	return b.disk.FailSync > 0 && h.mostSyncsSince(b, b.diskSetAt) >= b.disk.FailSync
}

// mostSyncsSince returns how many syncs can have met a broker's disk since some time. Kafka syncs only a log with new
// records, so each record causes at most one. So does each crash, after which the logs are synced again.
func (h *history) mostSyncsSince(b *broker, since time.Duration) int {
	syncs := b.crashes
	for _, topic := range h.topics {
		for _, r := range topic.records {
			savedAt := b.copyOf(r).savedAt
			if topic.mayHaveSynced && (savedAt == 0 || savedAt > since) {
				syncs++
			}
		}
	}
	return syncs
}
