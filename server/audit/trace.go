package audit

import (
	"math"
	"slices"
	"time"
)

// sighting is a record in a batch that was sent.
type sighting struct {
	*exhibit
	index int
	stamp int64 // its timestamp, in ms
}

func (s sighting) offset() int64 { return s.first + int64(s.index) }

// payload is a key, a value and headers that were in an eventful batch, and all records that have them.
type payload struct {
	Record
	sightings []sighting
	// stray is set if the log has it, and nobody knows from whom.
	stray bool
}

// trace follows the records of a topic's eventful batches through all other batches.
type trace struct {
	*evidence
	byHash   map[uint64]*payload
	payloads []*payload
	// bystanders are the last records of batches that are of interest only for the order.
	bystanders []sighting
	// distinct counts the records of each client id that were sent once, as far as is known.
	distinct map[string]int
	// eventTime is positive for the client ids whose timestamps are not in the order of their records.
	eventTime map[string]int64
	// stamps are the latest timestamps of connections, and confirmed the highest acknowledged sequence numbers of epochs.
	stamps    map[writer]int64
	confirmed map[sequence]int32
	room      int // for sightings
}

// trace finds duplicated, abandoned and reordered records, and excuses losses that have another copy.
func (e *evidence) trace() {
	t := &trace{
		evidence: e, byHash: map[uint64]*payload{}, distinct: map[string]int{}, room: sightingsKept,
		eventTime: map[string]int64{}, stamps: map[writer]int64{}, confirmed: map[sequence]int32{},
	}
	for _, p := range e.parts {
		e.findMistaken(p)
		if e.outside && len(p.reaches) > 0 {
			e.verify(p)
		}
	}
	since := t.choose()
	if len(t.payloads) == 0 {
		return
	}
	for _, p := range e.parts {
		if !p.forgotAt.IsZero() || slices.ContainsFunc(p.exhibits, func(x *exhibit) bool { return x.unplaced }) {
			e.read(p, since, func(x *exhibit) { t.see(x); x.batch.Raw = nil })
		}
	}
	for _, x := range e.exhibits {
		t.see(x)
		if x.who.Idempotent && x.outcome == 0 {
			t.confirmed[x.epochOf()] = max(t.confirmed[x.epochOf()], x.batch.BaseSequence)
		}
	}
	if t.room < 0 {
		e.report.Omit("resends in "+e.name, "too many records were involved in failures")
		return
	}
	messages := t.messages()
	for _, m := range messages {
		t.judge(m)
	}
	t.judgeOrder(messages)
}

// choose notes the payloads to follow, and returns the oldest timestamp among them.
func (t *trace) choose() time.Time {
	oldest := int64(math.MaxInt64)
	for _, x := range t.exhibits {
		if !x.eventful() || x.void || len(t.payloads) > sightingsKept {
			continue
		}
		for _, r := range x.records() {
			oldest = min(oldest, r.Timestamp, x.arrived.UnixMilli())
			if h := t.hash(&r); t.byHash[h] == nil {
				p := &payload{Record: shown(&r, -1)}
				t.byHash[h], t.payloads = p, append(t.payloads, p)
			}
		}
	}
	return time.UnixMilli(max(oldest, 0))
}

// see notes the records of a batch.
func (t *trace) see(x *exhibit) {
	if x.void || t.room < 0 {
		return
	}
	var bystander sighting
	records, others := x.records(), 0
	t.checkStamps(x, records)
	for i := range records {
		s := sighting{x, int(records[i].Offset - x.batch.BaseOffset), records[i].Timestamp}
		if x.number > 0 {
			s.index = i // brokers ignore the offsets of producers; only batches from the log have gaps
		}
		switch p := t.byHash[t.hash(&records[i])]; {
		case p == nil:
			bystander = s
			others++
		case x.who == nil:
			p.stray = true
		default:
			p.sightings = append(p.sightings, s)
			t.room--
		}
	}
	if others == 0 || x.who == nil {
		return
	}
	t.distinct[x.who.ClientID] += others
	if x.present(bystander.index) && len(t.bystanders) < bystandersKept {
		t.bystanders = append(t.bystanders, bystander)
	}
}
