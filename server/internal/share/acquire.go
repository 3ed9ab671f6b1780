package share

import (
	"slices"
	"time"
)

// Range is a range of offsets.
type Range struct{ First, Last int64 }

// AcquiredRecords is a range of records that a member has acquired.
type AcquiredRecords struct {
	First, Last   int64
	DeliveryCount int16
}

// Acquisition is a member's request for records that have been read.
type Acquisition struct {
	Member string
	// RecordLimit makes MaxRecords a strict limit (ShareAcquireMode RECORD_LIMIT,
	// KIP-1206). Otherwise record batches are acquired as a whole.
	RecordLimit bool
	// BatchSize is about how many records one AcquiredRecords has.
	BatchSize, MaxRecords int
	// FetchOffset is the offset from which the record batches were read.
	FetchOffset int64
	Batches     []Range
	// Aborted are batches of aborted transactions that the group must not see. They are
	// archived.
	Aborted []Range
	Now     time.Time
}

// acquiring is the state of one call of [Partition.Acquire].
type acquiring struct {
	*Partition
	Acquisition
	limits Limits
	// from is the first offset to acquire, and to the last.
	from, to int64
	room     int // how many records may be acquired
	count    int // how many are
	result   []AcquiredRecords
}

// Acquire gives records to a member and returns them.
func (p *Partition) Acquire(wish Acquisition) []AcquiredRecords {
	if wish.MaxRecords <= 0 || len(wish.Batches) == 0 {
		return nil
	}
	a := &acquiring{Partition: p, Acquisition: wish, limits: p.limits(), from: wish.Batches[0].First}
	a.to = wish.Batches[len(wish.Batches)-1].Last
	if a.to < p.start || !a.fit() {
		return nil
	}
	a.archiveStale()
	base := a.from
	if i := p.floor(base); i < 0 {
		base = max(base, p.start)
	} else if p.cached[i].last >= base {
		base = p.cached[i].first
	}
	overlap := p.between(min(a.from, base), a.to)
	if len(overlap) == 0 {
		a.fresh(base, a.to)
	} else {
		a.overlapping(base, overlap)
	}
	return a.withoutAborted()
}

// fit applies the limit of records in flight, and reports whether any may be acquired.
func (a *acquiring) fit() bool {
	a.room = min(a.MaxRecords, a.limits.MaxInFlight-a.InFlight())
	if a.room <= 0 && a.FetchOffset <= a.end {
		// Records below the end count already.
		a.room = min(a.MaxRecords, int(a.end-a.FetchOffset+1))
		a.to = min(a.to, a.end)
	}
	return a.room > 0
}

// archiveStale archives the available records before the first batch that was read:
// compaction has removed them.
func (a *acquiring) archiveStale() {
	if a.FetchOffset >= a.from {
		return
	}
	if a.archive(a.FetchOffset, a.from-1, Available, true) {
		a.search = true
	}
}

// overlapping acquires the available records of batches in flight, and the records between
// and after these batches.
func (a *acquiring) overlapping(base int64, overlap []*inFlightBatch) {
	gap := base
	for _, b := range overlap {
		if a.count >= a.room {
			break
		}
		if a.gapActive() {
			if gap < b.first {
				a.fresh(gap, b.first-1)
			}
			gap = max(gap, b.last+1)
			if a.count >= a.room {
				break
			}
		}
		if !a.reacquire(b) {
			a.room = 0
			break
		}
	}
	behind := overlap[len(overlap)-1].last + 1
	if a.count < a.room && behind <= a.to {
		a.fresh(behind, a.to)
	}
	if len(a.result) > 0 {
		a.moveGap(a.result[len(a.result)-1].Last + 1)
	}
}

// reacquire acquires the available records of one batch in flight, and reports whether to
// continue with the next. Records that were delivered often are acquired in small portions,
// so that a bad one does not fail all others.
func (a *acquiring) reacquire(b *inFlightBatch) bool {
	throttled := a.throttled(b)
	if throttled && a.count > 0 {
		return false
	}
	whole := b.first >= a.from && b.last <= a.to
	tooMany := a.RecordLimit && b.last-b.first+1 > int64(a.room-a.count)
	if !whole || b.offsets != nil || tooMany || throttled {
		if b.offsets == nil {
			if !b.whole.acquirable() {
				return true
			}
			b.split()
		}
		n := a.records(b)
		a.count += n
		return !throttled || n == 0
	}
	if b.whole.acquirable() {
		a.take(&b.whole)
		a.result = append(a.result, AcquiredRecords{b.first, b.last, int16(b.whole.deliveries)})
		a.count += int(b.last - b.first + 1)
	}
	return true
}

// take gives acquirable records to the member.
func (a *acquiring) take(s *inFlight) {
	s.update(Acquired, a.limits.MaxDeliveries, a.Member)
	s.until = a.lock(a.Now.Add(a.limits.Lock))
}

// throttleAt returns from how many deliveries on records are acquired in small portions.
func (a *acquiring) throttleAt() int { return max(2, (a.limits.MaxDeliveries+1)/2) }

func (a *acquiring) throttled(b *inFlightBatch) bool {
	if b.offsets == nil {
		return b.whole.deliveries >= a.throttleAt()
	}
	for s := range b.parts(a.from, a.to) {
		if s.state == Available && s.deliveries >= a.throttleAt() {
			return true
		}
	}
	return false
}

// records acquires single records of a batch, and returns how many. Neighbours with the
// same delivery count are joined (ShareFetchUtils.accumulateAcquiredRecords).
func (a *acquiring) records(b *inFlightBatch) int {
	var runs []AcquiredRecords
	n, left, portion := 0, a.room-a.count, 0
	limit := a.limits.MaxDeliveries
	for s, r := range b.parts(a.from, a.to) {
		if !s.acquirable() {
			continue
		}
		lastTry := limit > 2 && s.deliveries == limit-1
		if lastTry && n > 0 {
			break
		}
		if s.deliveries >= a.throttleAt() && portion == 0 {
			portion = max(1, len(b.offsets)>>(s.deliveries-a.throttleAt()+1))
		}
		a.take(s)
		if i := len(runs) - 1; i >= 0 && runs[i].Last+1 == r.First && int(runs[i].DeliveryCount) == s.deliveries {
			runs[i].Last = r.Last
		} else {
			runs = append(runs, AcquiredRecords{r.First, r.Last, int16(s.deliveries)})
		}
		n++
		if lastTry || a.RecordLimit && n >= left || n == portion {
			break
		}
	}
	a.result = append(a.result, runs...)
	return n
}

// fresh acquires the records within [first, last], which are not in flight yet.
func (a *acquiring) fresh(first, last int64) {
	if len(a.cached) == 0 {
		first = max(first, a.end)
	}
	if last < first {
		return
	}
	room := int64(a.room - a.count)
	if room < last-first+1 {
		// The last batch is acquired as a whole.
		bound := last
		last = a.batchEnd(first + room - 1)
		if a.gapActive() {
			last = min(last, bound)
		}
	}
	runs := a.runs(first, last)
	held := inFlight{state: Acquired, deliveries: 1, member: a.Member, until: a.lock(a.Now.Add(a.limits.Lock))}
	if a.RecordLimit && last-first+1 > room {
		b := &inFlightBatch{first: first, last: last, whole: inFlight{state: Available}}
		b.split()
		got := first + room - 1
		for offset := first; offset <= got; offset++ {
			*b.at(offset) = held
		}
		for offset := got + 1; offset <= min(a.start-1, last); offset++ {
			b.at(offset).archive() // Deleted. Kafka would look for it again and again.
		}
		a.search = true
		a.insert(b)
		runs = []AcquiredRecords{{first, got, 1}}
	} else {
		for _, r := range runs {
			a.insert(&inFlightBatch{first: r.First, last: r.Last, whole: held})
		}
	}
	if a.cached[0].first == first {
		a.start = first
	}
	a.end = max(a.end, last)
	got := runs[len(runs)-1].Last
	a.moveGap(got + 1)
	a.result = append(a.result, runs...)
	a.count += int(got - first + 1)
}

// runs splits [first, last] into ranges of about BatchSize records, between record
// batches.
func (a *acquiring) runs(first, last int64) []AcquiredRecords {
	var runs []AcquiredRecords
	if !a.RecordLimit && last-first+1 > int64(a.BatchSize) {
		for _, b := range a.Batches {
			if b.First > last {
				break
			}
			if b.First-first >= int64(a.BatchSize) && b.First > first {
				runs = append(runs, AcquiredRecords{first, b.First - 1, 1})
				first = b.First
			}
		}
	}
	return append(runs, AcquiredRecords{first, last, 1})
}

// batchEnd returns the last offset of the record batch that contains the offset, or else
// the offset itself.
func (a *acquiring) batchEnd(offset int64) int64 {
	for _, b := range a.Batches {
		if b.First <= offset && offset <= b.Last {
			return b.Last
		}
	}
	return offset
}

// moveGap records that the gaps before the offset have been acquired.
func (p *Partition) moveGap(offset int64) {
	if p.gap == nil {
		return
	}
	if p.gap.end != p.end || offset > p.gap.end {
		p.gap = nil // There are no more gaps.
		return
	}
	p.gap.start = max(p.gap.start, offset)
}

// withoutAborted archives the batches of aborted transactions, and returns the other
// acquired records.
func (a *acquiring) withoutAborted() []AcquiredRecords {
	result := a.result
	for _, gone := range a.Aborted {
		a.archive(gone.First, gone.Last, Acquired, true)
		var left []AcquiredRecords
		for _, r := range result {
			if r.Last < gone.First || r.First > gone.Last {
				left = append(left, r)
				continue
			}
			if r.First < gone.First {
				left = append(left, AcquiredRecords{r.First, gone.First - 1, r.DeliveryCount})
			}
			if r.Last > gone.Last {
				left = append(left, AcquiredRecords{gone.Last + 1, r.Last, r.DeliveryCount})
			}
		}
		result = left
	}
	return slices.Clip(result)
}

// archive archives the records within [from, to] that are in a state, and reports whether
// there were any. With count they count as complete.
func (p *Partition) archive(from, to int64, state RecordState, count bool) bool {
	any := false
	for _, b := range p.cached[max(p.floor(from), 0):] {
		if b.first > to {
			break
		}
		if b.last < from {
			continue
		}
		if b.offsets == nil && (b.first < from || b.last > to) {
			if b.whole.state != state {
				continue
			}
			b.split()
		}
		for s, r := range b.parts(from, to) {
			if s.state == state {
				s.archive()
				any = true
				if count {
					p.complete += p.counted(r)
				}
			}
		}
	}
	return any
}

// counted returns how many of the records are at or after the start.
func (p *Partition) counted(r Range) int64 { return max(0, r.Last-max(p.start, r.First)+1) }
