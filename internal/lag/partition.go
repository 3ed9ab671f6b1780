package lag

import (
	"fmt"
	"math"

	"github.com/minikafka/minikafka/internal/audit/reads"
)

// unknownOffset is the committed offset of a group whose coordinator has not responded.
const unknownOffset = math.MinInt64

// Partition is how far a group has come in a partition.
type Partition struct {
	Topic  string
	Number int32
	reads.Position
	// Log is nil if no leader has responded.
	Log *Log

	committed int64 // -1 if the group has no offset
}

// Log has the offsets of a leader's log.
type Log struct{ Start, LastStable, HighWatermark, End int64 }

// lag is the number of offsets that the group has yet to commit, or 0 if that is unknown.
func (p Partition) lag() int64 {
	switch {
	case p.Log == nil || p.committed == unknownOffset:
		return 0
	case p.committed < 0:
		return max(0, p.Log.End-max(p.Log.Start, p.BeganAt))
	}
	return max(0, p.Log.End-p.committed)
}

// isDone reports whether the group is known to have committed the partition from its start to its end.
func (p Partition) isDone() bool {
	return p.Log != nil && p.committed != unknownOffset && p.committed <= p.Log.End && p.lag() == 0 && p.BeganAt == 0
}

func (p Partition) String() string {
	text := fmt.Sprintf("%s/%d: ", p.Topic, p.Number)
	switch {
	case p.committed == unknownOffset:
		text += "committed offset unknown"
	case p.committed < 0:
		text += "nothing committed"
	default:
		text += fmt.Sprintf("committed %d", p.committed)
	}
	if p.Log == nil {
		return text + "; no leader responds"
	}
	if p.Fetched > 0 {
		text += fmt.Sprintf(", fetched up to %d", p.Fetched)
	} else {
		text += ", nothing fetched"
	}
	return text + fmt.Sprintf(", log end %d", p.Log.End) + p.obstacle()
}

// obstacle continues the line with what keeps records from the group, if the brokers know of something.
func (p Partition) obstacle() string {
	switch l := p.Log; {
	case p.committed > l.End:
		return "; the committed offset is beyond the log's end"
	case p.committed >= 0 && p.committed < l.Start:
		return fmt.Sprintf("; the records before offset %d are deleted", l.Start)
	case l.LastStable < l.HighWatermark && p.Fetched <= l.LastStable:
		return fmt.Sprintf("; an open transaction stops read_committed consumers at offset %d", l.LastStable)
	case l.HighWatermark < l.End:
		return fmt.Sprintf("; consumers can only read up to the high watermark, which is %d", l.HighWatermark)
	case p.BeganAt > 0:
		return fmt.Sprintf("; without an offset, it began at %d, as with auto.offset.reset=latest", p.BeganAt)
	}
	return ""
}
