package share

import (
	"slices"
	"time"
)

// advance moves the start offset past the acknowledged and archived records, drops their
// batches, and reports whether it has moved.
func (p *Partition) advance() bool {
	done, n := p.completed()
	if done < 0 {
		return false
	}
	last := p.cached[len(p.cached)-1].last
	if done == last {
		p.start, p.end, p.cached, p.complete = last+1, last+1, nil, 0
		return true
	}
	i := p.floor(done)
	b := p.cached[i]
	remove := i
	if done == b.last {
		next := p.cached[i+1].first
		if p.gapActive() {
			next = min(next, max(p.gap.start, done+1)) // Gaps still have to be acquired.
		}
		p.start = max(p.start, next)
		remove++
	} else {
		p.start = max(p.start, done+1)
	}
	p.complete -= n
	p.cached = slices.Clone(p.cached[remove:])
	return true
}

// completed returns the last offset up to which all records are acknowledged or archived,
// or -1, and how many of them are counted.
func (p *Partition) completed() (last, n int64) {
	last = -1
	if len(p.cached) == 0 || p.floor(p.start) < 0 {
		return -1, 0 // There is a gap at the start.
	}
	gap := int64(-1)
	if p.gapActive() {
		gap = max(p.gap.start, p.start)
	}
batches:
	for _, b := range p.cached {
		if gap >= 0 {
			if b.first > gap {
				break
			}
			gap = max(gap, b.last+1)
		}
		for s, r := range b.parts(b.first, b.last) {
			if s.changing() || !s.state.terminal() {
				break batches
			}
			last = r.Last
			n += p.counted(r)
		}
	}
	if last < p.start {
		return -1, 0
	}
	return last, n
}

// NextExpiry returns when [Partition.Expire] has to be called, or false if no record is
// locked. It may be early, never late.
func (p *Partition) NextExpiry() (time.Time, bool) { return p.expiry, !p.expiry.IsZero() }

// Expire makes records whose lock has expired available, or archives them at the delivery
// limit. It returns the changes to store. They are in force even if that fails;
// [Partition.Stored] has to be called afterwards.
func (p *Partition) Expire(now time.Time) []StateBatch {
	var batches []StateBatch
	limit := p.limits().MaxDeliveries
	p.expiry = time.Time{}
	for _, b := range p.cached {
		if b.offsets == nil && b.whole.state == Acquired && b.first < p.start && b.last >= p.start && b.whole.expired(now) {
			b.split()
		}
		for s, r := range b.parts(b.first, b.last) {
			if s.until.After(now) {
				p.lock(s.until)
			}
			if !s.expired(now) || s.state != Acquired { // A change that is being stored ends the lock.
				continue
			}
			to := p.released(r)
			if !s.update(to, limit, "") {
				continue
			}
			s.until = time.Time{}
			batches = append(batches, StateBatch{r.First, r.Last, s.state, int16(s.deliveries)})
			if s.state == Available {
				p.search = true
			} else {
				p.complete += p.counted(r)
			}
			p.giveUp(s, r, to)
		}
	}
	return batches
}

func (s *inFlight) expired(now time.Time) bool { return !s.until.IsZero() && !s.until.After(now) }

// Stored is called after the batches of [Partition.Expire] have been stored, or have not.
// It reports whether the start offset has moved.
func (p *Partition) Stored() bool { return p.advance() }

// MoveLogStart is called when records have been deleted from the start of the log. They are
// archived, those that a member holds when it releases them. This is stored with the next
// change.
func (p *Partition) MoveLogStart(offset int64) {
	if offset <= p.start {
		return
	}
	if len(p.cached) == 0 {
		p.start, p.end, p.complete = offset, offset, 0
		return
	}
	for _, b := range p.cached {
		for s, r := range b.parts(p.start, offset-1) {
			if s.state.terminal() {
				p.complete -= p.counted(Range{r.First, min(r.Last, offset-1)})
			}
		}
	}
	if p.archive(p.start, offset-1, Available, false) {
		p.search = true
	}
	p.start = offset
	if p.gap != nil {
		p.gap.start = max(p.gap.start, offset)
	}
	p.end = max(p.end, offset)
}
