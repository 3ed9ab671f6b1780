package control

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/base/fetched"
)

// position is a place in each partition: an offset, or else the first record at or after a time.
type position struct {
	offset int64 // -1: none
	timeMs int64
}

// timeLayouts are read as UTC if they have no zone, as Kafka's tools do.
var timeLayouts = []string{"2006-01-02T15:04:05Z07:00", "2006-01-02T15:04Z07:00", "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly}

func parsePosition(text string, now time.Time) (position, error) {
	text = strings.TrimSpace(text)
	switch strings.ToLower(text) {
	case "start", "earliest":
		return position{-1, fetched.Earliest}, nil
	case "end", "latest":
		return position{-1, fetched.Latest}, nil
	}
	if offset, err := strconv.ParseInt(text, 10, 64); err == nil && offset >= 0 {
		return position{offset: offset}, nil
	}
	if ago, err := parseAge(text); err == nil && ago > 0 {
		return position{-1, max(0, now.Add(-ago).UnixMilli())}, nil
	}
	for _, layout := range timeLayouts {
		switch at, err := time.Parse(layout, strings.Replace(text, " ", "T", 1)); {
		case err != nil:
		case at.UnixMilli() < 0:
			return position{}, badRequest("--to %q is before 1970, when Kafka's time begins: correct the year, or write start", text)
		default:
			return position{-1, at.UnixMilli()}, nil
		}
	}
	return position{}, badRequest("--to %q: write start, end, an offset, a time such as 2026-01-31T12:00:00Z, or how long ago, such as 10m or 2d", text)
}

// parseAge reads a duration as Go writes it, or a number of days such as 2d.
func parseAge(text string) (time.Duration, error) {
	const day = 24 * time.Hour
	number, inDays := strings.CutSuffix(text, "d")
	if !inDays {
		return time.ParseDuration(text)
	}
	days, err := strconv.ParseUint(number, 10, 16)
	return time.Duration(days) * day, err
}

// locate returns the offset of a position. One outside the log becomes its nearer end, and isLate reports whether that is the later one.
func (e *Executor) locate(ctx context.Context, topic string, partition int32, p position) (offset int64, isLate bool, err error) {
	if p.offset < 0 {
		offset, err = e.OffsetAt(ctx, topic, partition, p.timeMs)
		if err != nil || offset >= 0 {
			return offset, false, err
		}
		offset, err = e.OffsetAt(ctx, topic, partition, fetched.Latest)
		return offset, true, err
	}
	start, err := e.OffsetAt(ctx, topic, partition, fetched.Earliest)
	if err != nil {
		return -1, false, err
	}
	end, err := e.OffsetAt(ctx, topic, partition, fetched.Latest)
	return min(max(p.offset, start), end), p.offset > end, err
}
