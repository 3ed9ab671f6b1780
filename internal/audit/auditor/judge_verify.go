package auditor

import (
	"math"
	"slices"
	"time"

	"github.com/minikafka/minikafka/log"
)

// verify compares the offsets of attempts with the log. A proxy must guess the epoch of a response, and can be wrong
// when leaders change. So a batch that seems stored may be gone, and one that seems lost may be there.
func (e *evidence) verify(p *partitionEvidence) {
	stored, lost := map[int64][]*resolvedAttempt{}, map[int64][]*resolvedAttempt{}
	oldest := int64(math.MaxInt64)
	waitsForOne := func(r offsetRange) bool { return !waitsForAll(r.producer) }
	mayLose := len(p.lost) > 0 || !p.settings.Clean || slices.ContainsFunc(p.acked, waitsForOne)
	for _, a := range e.remembered(p, mayLose) {
		switch {
		case a.first < 0 || a.falseDuplicate || a.uncommitted:
			continue
		case a.inLog(0):
			stored[a.first] = append(stored[a.first], a)
		default:
			lost[a.first] = append(lost[a.first], a)
		}
		oldest = min(oldest, a.batch.BaseTimestamp, a.arrivedAt.Add(-time.Minute).UnixMilli())
	}
	if len(stored)+len(lost) == 0 {
		return
	}
	e.scan(p, time.UnixMilli(max(oldest, 0)), func(b *log.Batch) error {
		isThere := func(a *resolvedAttempt) bool { return a.batch.CRC == b.CRC || e.digestOf(a) == e.digest(b) }
		if slices.ContainsFunc(stored[b.BaseOffset], isThere) {
			stored[b.BaseOffset] = slices.DeleteFunc(stored[b.BaseOffset], isThere)
		} else if i := slices.IndexFunc(lost[b.BaseOffset], func(a *resolvedAttempt) bool { return a.batch.CRC == b.CRC }); i >= 0 {
			p.markFound(lost[b.BaseOffset][i], lost[b.BaseOffset])
		}
		return nil
	})
	p.unplace(stored)
	p.excuseFound(lost)
}

// markFound notes that an attempt is in the log after all, and with it those at its offset that have its sequence number.
func (p *partitionEvidence) markFound(found *resolvedAttempt, atOffset []*resolvedAttempt) {
	if !p.forgotAt.IsZero() && p.rangeAt(found.first) != nil {
		return // The acknowledged batch at this offset may be an equal one that the journal has forgotten.
	}
	for _, a := range atOffset {
		if a == found || (a.producer.Idempotent && a.batchName() == found.batchName()) {
			a.foundInLog = true
		}
	}
}

// unplace takes the offsets away from the attempts that seemed stored, but are not in the log. The trace then reports
// their records, so their offsets must not count as lost too.
func (p *partitionEvidence) unplace(stored map[int64][]*resolvedAttempt) {
	for first, wrong := range stored {
		for _, a := range wrong {
			if first >= p.readFrom {
				for at := (position{a.epoch, first}); at.offset <= a.last(); at.offset++ {
					p.countedElsewhere[at] = p.forgotAt.IsZero()
				}
				a.first = -1
				a.logEnd = first
				a.offsetUnknown = true
			}
		}
	}
}

// excuseFound keeps the attempts that seemed lost, but were found in the log, from counting as lost. A position that
// also belongs to a real loss still counts.
func (p *partitionEvidence) excuseFound(seemLost map[int64][]*resolvedAttempt) {
	isLost := map[position]bool{}
	for _, attempts := range seemLost {
		for _, a := range attempts {
			for at := (position{a.epoch, a.first}); at.offset <= a.last(); at.offset++ {
				isLost[at] = isLost[at] || !a.foundInLog
			}
		}
	}
	for at, lost := range isLost {
		p.countedElsewhere[at] = !lost
	}
}
