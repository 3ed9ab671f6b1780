package escape

import "time"

// The first and the last millisecond of the years 1 to 9999, which are all that parsers of RFC 3339 agree on.
const firstMs, lastMs = -62135596800000, 253402300799999

// Timestamp returns a record's timestamp as JSON can hold it. A producer may choose one beyond the year 9999, usually by
// passing microseconds. The result is then the nearest possible time, and exactMs is the timestamp. Otherwise exactMs is 0.
func Timestamp(t time.Time) (nearest time.Time, exactMs int64) {
	ms := t.UnixMilli()
	if ms >= firstMs && ms <= lastMs {
		return t.UTC(), 0
	}
	return time.UnixMilli(min(max(ms, firstMs), lastMs)).UTC(), ms
}
