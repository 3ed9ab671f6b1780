package lag

import (
	"fmt"
	"math"

	"github.com/minikafka/minikafka/internal/audit/reads"
	"github.com/minikafka/minikafka/internal/base/escape"
)

// unknownOffset is the committed offset of a group whose coordinator has not responded.
const unknownOffset = math.MinInt64

// Partition is how far a group has come in a partition.
type Partition struct {
	Topic  string
	Number int32
	// Committed is -1 if the group has no offset.
	Committed int64
	reads.Position
	// Log is nil if no leader has responded.
	Log *Log

	isWatched bool // the ledger has supplied the Position
}

// Log has the offsets of a leader's log.
type Log struct{ Start, LastStable, HighWatermark, End int64 }

// Lag is the high watermark minus the committed offset, as in Kafka's tools. It is -1 if one of them is missing.
func (p Partition) Lag() int64 {
	if p.Log == nil || p.Committed < 0 {
		return -1
	}
	return max(0, p.Log.HighWatermark-p.Committed)
}

// backlog is [Partition.Lag], but a group without an offset counts from where it begins to read. It is 0 if that is unknown.
func (p Partition) backlog() int64 {
	if p.Log != nil && p.Committed == -1 {
		p.Committed = max(p.Log.Start, p.BeganAt)
	}
	return max(0, p.Lag())
}

// isDone reports whether the group is known to have committed the partition from its start to its end.
func (p Partition) isDone() bool {
	if p.Log == nil || p.BeganAt > 0 {
		return false
	}
	return p.Committed == p.Log.End || (p.Committed == -1 && p.Log.Start == p.Log.End)
}

// String is the line that the command groups and a failed test print.
func (p Partition) String() string {
	text := fmt.Sprintf("%s/%d: ", escape.Name(p.Topic), p.Number)
	switch {
	case p.Committed == unknownOffset:
		text += "committed offset unknown"
	case p.Committed < 0:
		text += "nothing committed"
	default:
		text += fmt.Sprintf("committed %d", p.Committed)
	}
	if p.Log == nil {
		return text + "; " + p.Obstacle()
	}
	if p.Fetched > 0 {
		text += fmt.Sprintf(", fetched up to %d", p.Fetched)
	} else if p.isWatched {
		text += ", nothing fetched"
	}
	text += fmt.Sprintf(", high watermark %d", p.Log.HighWatermark)
	if p.Lag() >= 0 {
		text += fmt.Sprintf(", lag %d", p.Lag())
	}
	if obstacle := p.Obstacle(); obstacle != "" {
		text += "; " + obstacle
	}
	return text
}

// Obstacle says what keeps records from the group. It is "" if the brokers know of nothing.
func (p Partition) Obstacle() string {
	switch l := p.Log; {
	case l == nil:
		return "no leader responds"
	case p.Committed > l.End:
		return "the committed offset is beyond the log's end"
	case p.Committed >= 0 && p.Committed < l.Start:
		return fmt.Sprintf("the records before offset %d are deleted", l.Start)
	case l.LastStable < l.HighWatermark && p.Fetched <= l.LastStable:
		return fmt.Sprintf("an open transaction stops read_committed consumers at offset %d", l.LastStable)
	case l.HighWatermark < l.End:
		return fmt.Sprintf("the log ends at %d, but consumers can only read up to the high watermark", l.End)
	case p.BeganAt > 0:
		return fmt.Sprintf("without an offset, it began at %d, as with auto.offset.reset=latest", p.BeganAt)
	}
	return ""
}
