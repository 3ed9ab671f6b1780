package producertest

import (
	"maps"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/workload"
)

// volumesAt returns the number of records in each run whose size depends on the code's rate.
func volumesAt(t *testing.T, rate workload.Rate, only ...string) map[string]int {
	t.Helper()
	jobs, err := (&Test{Only: only}).plan()
	if err != nil {
		t.Fatal(err)
	}
	volumes := map[string]int{}
	for _, j := range jobs {
		j.fitVolume(workload.Pace{Sends: rate, InCalls: rate})
		if j.volume > 0 {
			volumes[j.name()] = j.volume
		}
	}
	return volumes
}

func TestFastSerialCodeGetsFewRecordsWhereALeaderMoves(t *testing.T) {
	t.Parallel()
	want := map[string]int{
		"burst/leader-moves@half":        500,
		"burst/too-few-replicas@half":    500,
		"large-calls/too-few-replicas@2": 500,

		"after-refusal/write-refused@2":        2000,
		"after-refusal/write-refused@3":        2000,
		"burst/crash-before-answer@half":       10_000,
		"close-after-burst/healthy":            1000,
		"flood/no-leader@2":                    10_000,
		"large-calls/crash-before-answer@half": 9000,
		"large-calls/write-refused@half":       9000,
		"long-life/healthy":                    10_000,
		"steady-outage/down":                   200,
		"steady-refusal/too-large":             200,
		"steady-refusal/write-refused":         200,
		"steady/crashes":                       200,
		"steady/pauses":                        200,
		"steady/restarts":                      200,
	}
	if got := volumesAt(t, workload.Rate{PerSecond: 10_000, IsSerial: true}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestBoundOfABurstInWhichALeaderMoves(t *testing.T) {
	t.Parallel()
	const run = "burst/leader-moves@half"
	for name, test := range map[string]struct {
		rate workload.Rate
		only string
		want int
	}{
		"just below it":     {workload.Rate{PerSecond: 499, IsSerial: true}, run, 499},
		"just above it":     {workload.Rate{PerSecond: 501, IsSerial: true}, run, 500},
		"code that batches": {workload.Rate{PerSecond: 10_000}, run, 10_000},
		"a chosen volume":   {workload.Rate{PerSecond: 10_000, IsSerial: true}, run + "/4000", 4000},
	} {
		if got := volumesAt(t, test.rate, test.only)[run]; got != test.want {
			t.Errorf("%s: the run has %d records, want %d", name, got, test.want)
		}
	}
}
