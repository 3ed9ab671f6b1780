package share

import (
	"iter"
	"time"
)

// RecordState is the state of a record (RecordState). The values are those of the share
// coordinator's records.
type RecordState int8

// States of a record that is in flight.
const (
	// Available records may be acquired.
	Available RecordState = 0
	// Acquired records belong to a member until it acknowledges them or their lock
	// expires. This state is not stored.
	Acquired RecordState = 1
	// Acknowledged records have been processed.
	Acknowledged RecordState = 2
	// Archived records are never delivered again: they were rejected, delivered too
	// often or deleted, or are gaps.
	Archived RecordState = 4
)

// String returns Kafka's name of the state.
func (s RecordState) String() string {
	switch s {
	case Available:
		return "AVAILABLE"
	case Acquired:
		return "ACQUIRED"
	case Acknowledged:
		return "ACKNOWLEDGED"
	case Archived:
		return "ARCHIVED"
	}
	return "UNKNOWN"
}

// terminal reports whether the state is final.
func (s RecordState) terminal() bool { return s == Acknowledged || s == Archived }

// mayBecome reports whether a record may change from s to another state.
func (s RecordState) mayBecome(to RecordState) bool {
	return s == Available && to == Acquired || s == Acquired && to != Acquired
}

// inFlight is the state of one record, or of a batch of records that share it
// (InFlightState).
type inFlight struct {
	state      RecordState
	deliveries int
	// member holds the record; "" means none.
	member string
	// until is when the lock expires; the zero time means no lock.
	until time.Time
	// final is set if the record stays archived even when a change is undone.
	final bool
	// before is the state to restore if a change cannot be stored; nil without one.
	before *rollback
}

// rollback is never changed, so the records of a batch share it.
type rollback struct {
	state      RecordState
	deliveries int
	member     string
	limit      int
}

// changing reports whether a change is being stored.
func (s *inFlight) changing() bool { return s.before != nil }

// update changes the state if that is allowed, and reports whether it is. A record that was
// delivered limit times is archived instead of made available.
func (s *inFlight) update(to RecordState, limit int, member string) bool {
	if s.changing() {
		return false
	}
	if to == Available && s.deliveries >= limit {
		to = Archived
	}
	if !s.state.mayBecome(to) {
		return false
	}
	if to == Acquired {
		s.deliveries++
	}
	s.state, s.member = to, member
	return true
}

// begin is update for a change that has to be stored; complete ends it.
func (s *inFlight) begin(to RecordState, limit int) bool {
	before := &rollback{s.state, s.deliveries, s.member, limit}
	if !s.update(to, limit, "") {
		return false
	}
	s.before = before
	return true
}

// complete ends a change and undoes it unless it was stored. If the lock has expired since,
// the record is available.
func (s *inFlight) complete(stored bool, now time.Time) {
	before := s.before
	s.before = nil
	switch {
	case before == nil:
	case stored || s.final:
		s.until = time.Time{}
	case s.expired(now):
		s.state, s.member, s.deliveries = Available, "", before.deliveries
		if before.deliveries >= before.limit {
			s.state = Archived
		}
		s.until = time.Time{}
	default:
		s.state, s.member, s.deliveries = before.state, before.member, before.deliveries
	}
}

// archive archives the record at once.
func (s *inFlight) archive() {
	s.final, s.state, s.member, s.until = true, Archived, "", time.Time{}
}

// inFlightBatch is a range of records that were acquired together (InFlightBatch). It has
// one state until those of its records differ.
type inFlightBatch struct {
	first, last int64
	whole       inFlight
	// offsets are the states of the records once they differ from each other; else nil.
	offsets []inFlight
}

// split gives each record a state of its own.
func (b *inFlightBatch) split() {
	if b.offsets != nil {
		return
	}
	b.offsets = make([]inFlight, b.last-b.first+1)
	for i := range b.offsets {
		b.offsets[i] = b.whole
	}
	b.whole = inFlight{}
}

// at returns the state of a record in a batch that is split.
func (b *inFlightBatch) at(offset int64) *inFlight { return &b.offsets[offset-b.first] }

// parts iterates over the states within [from, to], each with its records.
func (b *inFlightBatch) parts(from, to int64) iter.Seq2[*inFlight, Range] {
	return func(yield func(*inFlight, Range) bool) {
		if b.offsets == nil {
			yield(&b.whole, Range{b.first, b.last})
			return
		}
		for offset := max(from, b.first); offset <= min(to, b.last); offset++ {
			if !yield(b.at(offset), Range{offset, offset}) {
				return
			}
		}
	}
}

// acquirable reports whether the record may be acquired.
func (s *inFlight) acquirable() bool { return s.state == Available && !s.changing() }
