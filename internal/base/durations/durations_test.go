package durations_test

import (
	"math"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/base/durations"
)

func TestConversionsSaturate(t *testing.T) {
	t.Parallel()
	const forever = durations.Forever
	for name, c := range map[string]struct{ got, want time.Duration }{
		"some milliseconds":        {durations.Millis(1500), 1500 * time.Millisecond},
		"negative milliseconds":    {durations.Millis(-1), -time.Millisecond},
		"the largest long":         {durations.Millis(int64(math.MaxInt64)), forever},
		"the smallest long":        {durations.Millis(int64(math.MinInt64)), -forever},
		"the largest int, minutes": {durations.Of(math.MaxInt32, time.Minute), forever},
		"a fraction of a second":   {durations.Seconds(0.0126), 13 * time.Millisecond},
		"infinitely many seconds":  {durations.Seconds(math.Inf(1)), forever},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %v, want %v", name, c.got, c.want)
		}
	}
}

func TestMillisecondsSaturate(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ got, want int64 }{
		"a field of a second": {int64(durations.Millis32(time.Second)), 1000},
		"a field of forever":  {int64(durations.Millis32(durations.Forever)), math.MaxInt32},
		"a negative field":    {int64(durations.Millis32(-durations.Forever)), math.MinInt32},
		"a sum":               {durations.AddMillis(5, -7), -2},
		"a sum too large":     {durations.AddMillis(5, math.MaxInt64), math.MaxInt64},
		"a sum too small":     {durations.AddMillis(-5, math.MinInt64), math.MinInt64},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %d, want %d", name, c.got, c.want)
		}
	}
}
