package share

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Errors of acknowledgements; Kafka's INVALID_RECORD_STATE and INVALID_REQUEST.
var (
	ErrRecordState = errors.New("share: invalid record state")
	ErrRequest     = errors.New("share: invalid acknowledgement")
)

// ErrState is returned by [Partition.Load] for invalid stored state.
var ErrState = errors.New("share: invalid stored state")

// Limits are configs of a group. They may change at any time.
type Limits struct {
	// MaxInFlight is how many records may be between the start and the end
	// offset (group.share.partition.max.record.locks).
	MaxInFlight int
	// MaxDeliveries is how often a record may be delivered
	// (group.share.delivery.count.limit).
	MaxDeliveries int
	// Lock is how long a member may hold a record
	// (group.share.record.lock.duration.ms).
	Lock time.Duration
	// NoRenewal forbids members to renew locks (share.renew.acknowledge.enable).
	NoRenewal bool
}

// StateBatch is the state of a range of records as the share coordinator stores it
// (PersisterStateBatch).
type StateBatch struct {
	First, Last   int64
	DeliveryState RecordState
	DeliveryCount int16
}

// Partition is a share-partition (SharePartition): the records of a partition
// that are in flight for one group. It is not safe for concurrent use.
type Partition struct {
	limits func() Limits
	// cached are the batches in flight, by first offset.
	cached []*inFlightBatch
	// start is the share-partition start offset (SPSO): all records before it are
	// acknowledged or archived. end is the last acquired offset, or the next one to
	// fetch if nothing is in flight.
	start, end int64
	stateEpoch int32
	// search is set when a record may have become available below end.
	search bool
	// gap is where a former leader may have let records be acquired without storing it.
	gap *gapWindow
	// complete is how many records from start on are acknowledged or archived.
	complete int64
	// expiry is when the first lock expires, or earlier; zero without locks.
	expiry time.Time
	dead   []DeadRecords
}

// DeadRecords are records that the group has given up on.
type DeadRecords struct {
	Range
	DeliveryCount int
	// Rejected is set if a member has rejected them, else they were delivered too often.
	Rejected bool
}

// giveUp notes records that were to be available again, but are archived.
func (p *Partition) giveUp(s *inFlight, r Range, to RecordState) {
	if to == Available && s.state == Archived {
		p.dead = append(p.dead, DeadRecords{r, s.deliveries, false})
	}
}

// Dead returns the records that have been given up since the last call.
func (p *Partition) Dead() []DeadRecords {
	dead := p.dead
	p.dead = nil
	return dead
}

// gapWindow is the offsets from start on that may have gaps after loading. It is valid
// while the partition's end is the same as at loading.
type gapWindow struct{ end, start int64 }

// New returns a partition that has to be loaded. limits returns the current configs.
func New(limits func() Limits) *Partition { return &Partition{limits: limits} }

// Load sets the state that the share coordinator has stored. start comes from
// share.auto.offset.reset if none was stored.
func (p *Partition) Load(start int64, stateEpoch int32, batches []StateBatch) error {
	p.start, p.end, p.stateEpoch, p.cached = start, start, stateEpoch, nil
	gap, next := int64(-1), start
	for _, b := range batches {
		if b.First < next || b.Last < b.First || b.DeliveryState != Available && !b.DeliveryState.terminal() {
			return fmt.Errorf("%w: batch %d-%d in state %d, expected from %d", ErrState, b.First, b.Last, b.DeliveryState, next)
		}
		if gap < 0 && b.First > next {
			gap = next
		}
		next = b.Last + 1
		state := inFlight{state: b.DeliveryState, deliveries: int(b.DeliveryCount)}
		p.cached = append(p.cached, &inFlightBatch{first: b.First, last: b.Last, whole: state})
		if b.DeliveryState.terminal() {
			p.complete += b.Last - b.First + 1
		}
	}
	if len(p.cached) == 0 {
		return nil
	}
	p.search = true
	p.end = next - 1
	if gap >= 0 {
		p.gap = &gapWindow{end: p.end, start: gap}
	}
	p.advance()
	return nil
}

// Start returns the share-partition start offset.
func (p *Partition) Start() int64 { return p.start }

// End returns the last acquired offset, or the next one to fetch if nothing is in flight.
func (p *Partition) End() int64 { return p.end }

// StateEpoch returns the loaded state epoch.
func (p *Partition) StateEpoch() int32 { return p.stateEpoch }

// DeliveryComplete returns how many records from the start offset on are
// acknowledged or archived.
func (p *Partition) DeliveryComplete() int32 { return int32(p.complete) }

// InFlight returns how many records count against the limit.
func (p *Partition) InFlight() int {
	if len(p.cached) == 0 {
		return 0
	}
	return int(p.end - p.start + 1)
}

// NextFetchOffset returns the offset to read from: that of the first available record, or
// the end.
func (p *Partition) NextFetchOffset() int64 {
	if len(p.cached) == 0 || p.start > p.cached[len(p.cached)-1].last {
		p.search = false
		return p.end
	}
	if !p.search {
		return p.end + 1
	}
	if next := p.firstAvailable(); next >= 0 {
		return next
	}
	p.search = false
	return p.end + 1
}

// firstAvailable returns the first offset before the end that may be acquired, or -1.
func (p *Partition) firstAvailable() int64 {
	gap := int64(-1)
	if p.gapActive() {
		gap = max(p.gap.start, p.start)
	}
	for _, b := range p.cached {
		if p.gapActive() {
			if b.first > gap {
				return gap
			}
			gap = max(b.last+1, gap)
		}
		for s, r := range b.parts(b.first, b.last) {
			if s.acquirable() {
				return r.First
			}
		}
	}
	return -1
}

func (p *Partition) gapActive() bool { return p.gap != nil && p.gap.end == p.end }

// CanAcquire reports whether the limit allows more records in flight, or some of them may
// be delivered again.
func (p *Partition) CanAcquire() bool {
	return p.NextFetchOffset() != p.end+1 || p.InFlight() < p.limits().MaxInFlight
}

// floor returns the index of the last batch that begins at or before the offset, or -1.
func (p *Partition) floor(offset int64) int {
	i, found := slices.BinarySearchFunc(p.cached, offset, func(b *inFlightBatch, o int64) int { return cmp.Compare(b.first, o) })
	if found {
		return i
	}
	return i - 1
}

// between returns the batches that begin within [from, to].
func (p *Partition) between(from, to int64) []*inFlightBatch {
	if to < from {
		return nil
	}
	return slices.Clone(p.cached[p.floor(from-1)+1 : p.floor(to)+1])
}

func (p *Partition) insert(b *inFlightBatch) {
	p.cached = slices.Insert(p.cached, p.floor(b.first)+1, b)
}

// lock notes that a lock expires at a time, and returns that time.
func (p *Partition) lock(until time.Time) time.Time {
	if p.expiry.IsZero() || until.Before(p.expiry) {
		p.expiry = until
	}
	return until
}
