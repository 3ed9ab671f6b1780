package judge

import (
	"slices"
	"time"
)

// aroundPass shortens the story of a lost record in a run with many instances. The record was lost by the instance that
// has first passed it, or by the one before, so only their steps are kept.
func (s story) aroundPass() story {
	i := s.pass()
	if i < 0 || s.events[len(s.events)-1].Instance <= 2 {
		return s
	}
	last := s.events[i].Instance
	first := last - 1
	if s.events[i].Kind == Began { // the instance before it has passed the record unseen
		first--
		s.events = s.events[:i+1]
	}
	s.events = slices.DeleteFunc(slices.Clone(s.events), func(e Event) bool { return e.Instance < first || e.Instance > last })
	return s
}

// passes reports whether an event commits the story's input record, or begins behind it.
func (s story) passes(e Event) bool {
	if len(s.places) == 0 {
		return false
	}
	p := s.places[0]
	return (e.Kind == Committed || e.Kind == Began) && e.Topic == p.Topic && e.Partition == p.Partition && e.Offset > p.Offset
}

// wasIgnored reports whether the story's record was fetched again after the accident, and no send has followed.
func (s story) wasIgnored() bool { return s.refetch() >= 0 && s.find(s.refetch(), Sent) < 0 }

// wasSkipped reports whether the story's record was ignored, and then passed.
func (s story) wasSkipped() bool { return s.wasIgnored() && s.refetch() < s.pass() }

// refetch returns the index of the first event that fetches the story's record again after the accident, or -1.
func (s story) refetch() int { return s.find(max(s.find(0, Fetched), s.find(0, Noted))+1, Fetched) }

// pass returns the index of the first event that passes the story's record, or -1.
func (s story) pass() int { return slices.IndexFunc(s.events, s.passes) }

// mayHaveCommittedFirst reports whether the instance that seems to have skipped a record was interrupted afterwards,
// and has not been quicker to commit than without faults. An instance that skips a record is quicker.
func (j *judge) mayHaveCommittedFirst(s story) bool {
	const muchQuicker = 2
	fetch, commit := s.refetch(), s.pass()
	if s.events[commit].Kind == Began { // nothing shows when it has committed
		return true
	}
	took := s.events[commit].At - s.events[fetch].At
	interrupted := s.events[commit].Instance <= j.Restarts && s.find(commit, Noted) >= 0
	return interrupted && muchQuicker*took >= j.normal.untilCommit()
}

// untilCommit returns the time from the first delivery to the commit that follows, or 0.
func (h *History) untilCommit() time.Duration {
	whole := story{events: h.Events}
	fetch := whole.find(0, Fetched)
	commit := whole.find(fetch, Committed)
	if fetch < 0 || commit < 0 {
		return 0
	}
	return h.Events[commit].At - h.Events[fetch].At
}
