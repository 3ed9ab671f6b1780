package broker

import (
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/base/durations"
)

func TestISODuration(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]time.Duration{
		"P1DT2H3M4.5S": 26*time.Hour + 3*time.Minute + 4500*time.Millisecond,
		"P4294967295D": durations.Forever,
		"PT2500000H":   durations.Forever,
	} {
		got, err := isoDuration(text)
		if err != nil || got != want {
			t.Errorf("%s: got %v, %v; want %v", text, got, err, want)
		}
	}
}
