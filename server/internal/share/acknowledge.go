package share

import (
	"fmt"
	"time"
)

// AckType is what a member has done with a record (AcknowledgeType).
type AckType = int8

// Types of acknowledgements.
const (
	// AckGap is for offsets without a record.
	AckGap AckType = 0
	// AckAccept is for records that were processed.
	AckAccept AckType = 1
	// AckRelease makes records available again.
	AckRelease AckType = 2
	// AckReject is for records that must not be delivered again.
	AckReject AckType = 3
	// AckRenew renews the lock (KIP-1222).
	AckRenew AckType = 4
)

// Acknowledgement acknowledges a range of records, with one type for all or one for each
// (ShareAcknowledgementBatch).
type Acknowledgement struct {
	First, Last int64
	Types       []AckType
}

// Transition is a change of states that has to be stored. No member gets the records
// until [Partition.Complete] is called.
type Transition struct {
	Batches []StateBatch // to be stored
	changed []change
	limits  Limits
}

type change struct {
	batch       *inFlightBatch
	first, last int64
	terminal    bool // the new state
}

// Acknowledge applies a member's acknowledgements. The transition is nil if there is
// nothing to store. After an error nothing has changed except renewed locks.
func (p *Partition) Acknowledge(member string, acks []Acknowledgement, now time.Time) (*Transition, error) {
	t := &Transition{limits: p.limits()}
	for _, ack := range acks {
		if err := p.acknowledge(t, member, ack, now); err != nil {
			p.Complete(t, false, now)
			p.dead = nil
			return nil, err
		}
	}
	return t.orNil(), nil
}

func (t *Transition) orNil() *Transition {
	if len(t.changed) == 0 {
		return nil
	}
	return t
}

func (p *Partition) acknowledge(t *Transition, member string, ack Acknowledgement, now time.Time) error {
	for _, typ := range ack.Types {
		if typ < AckGap || typ > AckRenew {
			return fmt.Errorf("%w: type %d", ErrRequest, typ)
		}
	}
	if len(ack.Types) == 0 {
		return fmt.Errorf("%w: no type", ErrRequest)
	}
	if ack.Last < p.start {
		return nil // It has been archived.
	}
	batches, err := p.acknowledged(ack)
	if err != nil {
		return err
	}
	for _, b := range batches {
		if b.last < p.start {
			continue
		}
		if err := p.acknowledgeBatch(t, member, ack, b, now); err != nil {
			return err
		}
	}
	return nil
}

// acknowledged returns the batches that contain the acknowledged records.
func (p *Partition) acknowledged(ack Acknowledgement) ([]*inFlightBatch, error) {
	i := p.floor(ack.First)
	if i < 0 && ack.First < p.start && ack.Last >= p.start {
		i = p.floor(p.start)
	}
	if i < 0 {
		return nil, fmt.Errorf("%w: records %d-%d are not in flight", ErrRecordState, ack.First, ack.Last)
	}
	batches := p.between(p.cached[i].first, ack.Last)
	last := batches[len(batches)-1].last
	if last < ack.First || last < ack.Last {
		return nil, fmt.Errorf("%w: records %d-%d are after the acquired ones", ErrRequest, ack.First, ack.Last)
	}
	return batches, nil
}

func (p *Partition) acknowledgeBatch(t *Transition, member string, ack Acknowledgement, b *inFlightBatch, now time.Time) error {
	if b.offsets == nil {
		if err := b.whole.owned(member, b.first); err != nil {
			return err
		}
	}
	whole := b.first >= ack.First && b.last <= ack.Last
	moved := b.first < p.start && b.last >= p.start
	if !whole || len(ack.Types) > 1 || moved {
		b.split()
	}
	for s, r := range b.parts(max(ack.First, p.start), ack.Last) {
		if err := s.owned(member, r.First); err != nil {
			return err
		}
		i := int64(0)
		if len(ack.Types) > 1 {
			i = r.First - ack.First
		}
		if i >= int64(len(ack.Types)) {
			return fmt.Errorf("%w: no type for record %d", ErrRequest, r.First)
		}
		if err := p.change(t, b, s, r, ack.Types[i], now); err != nil {
			return err
		}
	}
	return nil
}

// owned returns an error if the member may not acknowledge the record.
func (s *inFlight) owned(member string, offset int64) error {
	switch {
	case s.changing():
		return fmt.Errorf("%w: record %d is being changed", ErrRecordState, offset)
	case s.state != Acquired:
		return fmt.Errorf("%w: record %d is not acquired", ErrRecordState, offset)
	case s.member != member:
		return fmt.Errorf("%w: record %d belongs to another member", ErrRecordState, offset)
	}
	return nil
}

// change applies one type of acknowledgement.
func (p *Partition) change(t *Transition, b *inFlightBatch, s *inFlight, r Range, typ AckType, now time.Time) error {
	to := Archived
	switch typ {
	case AckRenew:
		if t.limits.NoRenewal {
			return fmt.Errorf("%w: locks may not be renewed", ErrRecordState)
		}
		s.until = p.lock(now.Add(t.limits.Lock))
		return nil
	case AckAccept:
		to = Acknowledged
	case AckRelease:
		to = Available
	}
	if !p.begin(t, b, s, r, to) {
		return fmt.Errorf("%w: record %d", ErrRecordState, r.First)
	}
	if typ == AckReject {
		p.dead = append(p.dead, DeadRecords{r, s.deliveries, true})
	}
	return nil
}

// begin starts the change of a state and adds it to the transition.
func (p *Partition) begin(t *Transition, b *inFlightBatch, s *inFlight, r Range, to RecordState) bool {
	if !s.begin(to, t.limits.MaxDeliveries) {
		return false
	}
	if s.state.terminal() {
		p.complete += p.counted(r)
	}
	p.giveUp(s, r, to)
	t.changed = append(t.changed, change{b, r.First, r.Last, s.state.terminal()})
	t.Batches = append(t.Batches, StateBatch{r.First, r.Last, s.state, int16(s.deliveries)})
	return true
}

// Release makes the records that a member holds available again, as at the end of its
// session. The deliveries count.
func (p *Partition) Release(member string) *Transition {
	t := &Transition{limits: p.limits()}
	for _, b := range p.cached {
		if b.offsets == nil && b.first < p.start && b.last >= p.start && b.whole.state == Acquired && b.whole.member == member {
			b.split()
		}
		for s, r := range b.parts(b.first, b.last) {
			if s.state == Acquired && s.member == member {
				p.begin(t, b, s, r, p.released(r))
			}
		}
	}
	return t.orNil()
}

// released returns the state of records that a member no longer holds.
func (p *Partition) released(r Range) RecordState {
	if r.Last < p.start {
		return Archived
	}
	return Available
}

// Complete ends a transition: it is undone unless it was stored. It reports whether the
// start offset has moved.
func (p *Partition) Complete(t *Transition, stored bool, now time.Time) (moved bool) {
	for _, c := range t.changed {
		if c.batch.first < p.start && c.batch.last >= p.start {
			c.batch.split()
		}
		for s, r := range c.batch.parts(c.first, c.last) {
			s.complete(stored, now)
			if s.state == Available {
				p.search = true
				if r.Last < p.start {
					s.archive() // The log start has passed it.
				}
			}
			if c.terminal && !s.state.terminal() {
				p.complete -= p.counted(r)
			}
		}
	}
	return stored && p.advance()
}
