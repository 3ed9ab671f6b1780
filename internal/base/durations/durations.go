// Package durations converts and adds the durations of configs and requests without overflow.
//
// People write the largest integer to mean "never". Plain arithmetic turns that into a negative
// number, which means "at once". The functions of this package saturate instead.
package durations

import (
	"math"
	"time"
)

// Forever is the longest duration that this package returns. No cluster runs for so long, and it is
// short enough that a caller can add two such durations, or add one to the current time.
const Forever = 100 * 365 * 24 * time.Hour

// Of returns n times a positive unit, limited to the range from -[Forever] to [Forever].
func Of[N int | int32 | int64](n N, unit time.Duration) time.Duration {
	limit := int64(Forever / unit)
	switch {
	case int64(n) > limit:
		return Forever
	case int64(n) < -limit:
		return -Forever
	}
	return time.Duration(n) * unit
}

// Millis returns ms milliseconds, limited as by [Of].
func Millis[N int | int32 | int64](ms N) time.Duration { return Of(ms, time.Millisecond) }

// Seconds returns a computed number of seconds, rounded to milliseconds and limited as by [Of].
func Seconds(seconds float64) time.Duration {
	limit := Forever.Seconds()
	return Millis(int64(math.Round(max(-limit, min(seconds, limit)) * 1000)))
}

// Millis32 returns d in milliseconds for a 32-bit field of a request or response, or the nearest value
// that such a field can hold.
func Millis32(d time.Duration) int32 {
	return int32(max(math.MinInt32, min(d.Milliseconds(), math.MaxInt32)))
}

// AddMillis returns the timestamp ms milliseconds after timestampMs, or the nearest value that an int64
// can hold. Use it for timestamps that clients compare with Kafka's.
func AddMillis(timestampMs, ms int64) int64 {
	switch {
	case ms > 0 && timestampMs > math.MaxInt64-ms:
		return math.MaxInt64
	case ms < 0 && timestampMs < math.MinInt64-ms:
		return math.MinInt64
	}
	return timestampMs + ms
}
