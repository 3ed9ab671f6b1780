package log

import (
	"math"
	"sync/atomic"
)

// segment is a run of entries that Kafka would keep in one segment file. The log has
// no such files: segments are worked out when retention or compaction needs them, by
// Kafka's rules (LogSegment.shouldRoll), from the first entry on. They differ from
// Kafka's where the log start lies within a segment, or its limits were changed
// before the file was opened.
type segment struct {
	base, end  int64 // offsets; end is exclusive
	bytes      int64 // 0 before the first batch
	largest    int64 // timestamp; -1: none
	modifiedMs int64 // when the last entry was appended
	active     bool  // the last segment
	// Of the first batch.
	firstTimestamp, firstAppendedMs int64
}

// age returns the time that retention counts from (LogSegment.largestTimestamp).
func (s *segment) age() int64 {
	if s.largest >= 0 {
		return s.largest
	}
	return s.modifiedMs
}

// segmentRules limit a segment; limits that are not positive do not apply.
type segmentRules struct {
	bytes, ms int64
}

// earlierRules limited the segments below an offset.
type earlierRules struct {
	segmentRules
	below  int64
	before *earlierRules
}

// KeepSegments is called when the limits of segments change, with the old ones. They still
// apply to the batches that the log has now, until the file is closed.
func (p *Partition) KeepSegments(segmentBytes, segmentMs int64) {
	before := p.earlierRules.Load()
	end, start := p.LogEndOffset(), p.LogStartOffset()
	if before != nil && before.below <= start {
		before = nil // Their batches are gone.
	}
	if end > start && (before == nil || before.below != end) {
		p.earlierRules.Store(&earlierRules{segmentRules{segmentBytes, segmentMs}, end, before})
	}
}

// full reports whether e belongs to the next segment.
func (s *segment) full(e *stored, r segmentRules) bool {
	switch {
	case e.last-s.base > math.MaxInt32, r.bytes > 0 && s.bytes+int64(e.servedBytes()) > r.bytes:
		return true
	case r.ms <= 0 || s.bytes == 0:
		return false
	case s.firstTimestamp < 0:
		return e.appendedMs-s.firstAppendedMs > r.ms
	}
	return e.served() && e.timestamp-s.firstTimestamp > r.ms
}

func (s *segment) add(e *stored) {
	s.modifiedMs = e.appendedMs
	if !e.served() {
		return
	}
	if s.bytes == 0 {
		s.firstTimestamp, s.firstAppendedMs = e.timestamp, e.appendedMs
	}
	s.bytes += int64(len(e.data))
	s.largest = max(s.largest, e.timestamp)
}

// segmentScope is what segments depend on, apart from appends.
type segmentScope struct {
	rules   segmentRules
	earlier *earlierRules
	first   uint64 // the index at which they begin
	// These change with truncations and with compaction.
	generation              uint64
	cleanedBytes, cleanedTo int64
}

// rulesAt returns the rules under which an offset was appended.
func (s *segmentScope) rulesAt(offset int64) segmentRules {
	rules := s.rules
	for r := s.earlier; r != nil && offset < r.below; r = r.before {
		rules = r.segmentRules
	}
	return rules
}

// segmentWalk holds the segments that were found so far. The next check of the log continues
// from there, and so reads only new entries.
type segmentWalk struct {
	scope  segmentScope
	closed []segment
	open   *segment
	next   uint64 // index
}

// segments calls fn for each segment, until fn returns false.
func (v *view) segments(saved *atomic.Pointer[segmentWalk], scope segmentScope, logEnd int64, fn func(*segment) bool) error {
	w := saved.Swap(nil)
	if w == nil || w.scope != scope || w.next > v.last+1 {
		w = &segmentWalk{scope: scope, next: scope.first}
	}
	defer saved.Store(w)
	for i := range w.closed {
		if !fn(&w.closed[i]) {
			return nil
		}
	}
	more := true
	err := v.walk(w.next, func(e *stored) (bool, error) {
		if w.open != nil && w.open.full(e, scope.rulesAt(e.base)) {
			w.open.end = e.base
			more = fn(w.open)
			w.closed, w.open = append(w.closed, *w.open), nil
		}
		if w.open == nil {
			w.open = &segment{base: e.base, largest: noTimestamp, firstTimestamp: noTimestamp}
		}
		w.open.add(e)
		w.next = e.index + 1
		return more, nil
	})
	if err == nil && more && w.open != nil {
		last := *w.open
		last.end, last.active = logEnd, true
		fn(&last)
	}
	return err
}
