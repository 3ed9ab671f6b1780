package auditor

import (
	"iter"
	"slices"
	"time"
)

// journal has the attempts that a report may need, in the order of their responses. Recent ones have their batches.
// The others have been settled (journal_settle.go), and have only the hashes of those records that can still matter.
type journal struct {
	attempts    []*attempt
	count       int64
	recentBytes int
	// keptBytes and textBytes are those of the latest settlement.
	keptBytes, textBytes int
	// detachedTo is the order up to which recent batches no longer share the memory of their requests.
	detachedTo int64
	// lent is set if a report may still read the records of settled attempts.
	lent bool
	// crowded is set if even new streams have no room for findings.
	crowded bool
}

func (j *journal) add(a *attempt) {
	j.count++
	a.order = j.count
	j.attempts = append(j.attempts, a)
	j.recentBytes += a.recentSize()
}

// lend returns a copy of an attempt for a report. Reports do not change settled records, so those are only copied if a
// settlement follows.
func (j *journal) lend(a *attempt) *attempt {
	copied := *a
	if a.hasBatch() {
		copied.hashed = slices.Clone(a.hashed)
	}
	j.lent = true
	return &copied
}

// reclaim must be called before settled records are changed.
func (j *journal) reclaim() {
	for _, a := range j.attempts {
		if j.lent && !a.hasBatch() {
			a.hashed = slices.Clone(a.hashed)
		}
	}
	j.lent = false
}

// reopen makes a settled attempt recent again.
func (j *journal) reopen(a *attempt, raw []byte) {
	a.state = recent
	a.incomplete = a.incomplete || a.MayBeResend
	a.replacementsUnknown = a.txn.uncommitted()
	a.hashed = nil
	a.batch.Raw = raw
	j.recentBytes += a.recentSize()
	byOrder := func(other *attempt, order int64) int { return int(other.order - order) }
	if i, found := slices.BinarySearchFunc(j.attempts, a.order, byOrder); !found {
		j.attempts = slices.Insert(j.attempts, i, a)
	}
}

// all returns the attempts, the newest first.
func (j *journal) all() iter.Seq[*attempt] { return j.since(time.Time{}) }

// since returns the attempts that have ended at or after some time, the newest first.
func (j *journal) since(from time.Time) iter.Seq[*attempt] {
	return func(yield func(*attempt) bool) {
		for _, a := range slices.Backward(j.attempts) {
			if a.respondedAt.Before(from) || !yield(a) {
				return
			}
		}
	}
}

// interval is a time whose attempts have been marked.
type interval struct{ from, to time.Time }

// extend lets the interval cover the time from some moment until now. It returns the time from which on attempts may not
// be marked yet. So a storm of failures visits each attempt about once.
func (i *interval) extend(from, now time.Time) (unmarked time.Time) {
	unmarked = i.to
	if from.Before(i.from) || from.After(i.to) {
		i.from = from
		unmarked = from
	}
	i.to = now
	return unmarked
}

// surplus returns the attempts that must go so that the sizes of the others fit into some room. These are the oldest
// ones. But a stream keeps its share of the room for [watchedFor], so that a busy one does not push out a quiet one.
func (j *journal) surplus(room int, size func(*attempt) int) (surplus []*attempt) {
	used := map[*stream]int{}
	total := 0
	for _, a := range j.attempts {
		if n := size(a); n > 0 {
			used[a.stream] += n
			total += n
		}
	}
	stale := time.Now().Add(-watchedFor)
	for _, a := range j.attempts {
		if total <= room {
			break
		}
		n := size(a)
		if n > 0 && (a.respondedAt.Before(stale) || used[a.stream] > room/len(used)) {
			surplus = append(surplus, a)
			used[a.stream] -= n
			total -= n
		}
	}
	return surplus
}
