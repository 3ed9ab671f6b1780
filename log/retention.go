package log

import "time"

// Retention limits a log by age and size. Whole segments are deleted, the oldest first,
// but none that reaches beyond Bound, the high watermark. As in Kafka, the active
// segment can be deleted too, which leaves the log empty.
type Retention struct {
	Now          time.Time
	Ms           int64 // -1: no limit
	Bytes        int64 // -1: no limit
	SegmentBytes int64
	SegmentMs    int64
	Bound        int64
}

// Retain deletes old segments (UnifiedLog.deleteOldSegments) and returns the new log
// start.
func (p *Partition) Retain(r Retention) (int64, error) {
	p.lockEnds()
	defer p.unlockEnds()
	p.mu.RLock()
	m, end, size := p.meta, p.tail.end, p.tail.bytes-p.meta.prevBytes-p.meta.cleanedBytes
	generation := p.generation
	p.mu.RUnlock()
	start := m.logStart
	excess := size - r.Bytes
	bySize := r.Bytes >= 0 && excess >= 0
	err := p.read(func(v *view) error {
		scope := segmentScope{segmentRules{r.SegmentBytes, r.SegmentMs}, p.earlierRules.Load(), v.first, generation, m.cleanedBytes, m.cleanedTo}
		return v.segments(&p.retained, scope, end, func(s *segment) bool {
			if r.Bound < s.end || s.bytes == 0 && s.active {
				return false
			}
			// As in Kafka, size comes before age.
			if bySize && excess >= s.bytes {
				excess -= s.bytes
			} else {
				bySize = false
				if r.Ms < 0 || r.Now.UnixMilli()-s.age() <= r.Ms {
					return false
				}
			}
			start = s.end
			return true
		})
	})
	if err != nil {
		return m.logStart, err
	}
	if err := p.raiseLogStart(start); err != nil {
		return m.logStart, err
	}
	return p.LogStartOffset(), nil
}
