package judge

import (
	"strconv"
	"testing"
)

// BenchmarkMillionLines learns a million lines of input and results, and checks its eyesight.
func BenchmarkMillionLines(b *testing.B) {
	lines := make([]string, 1_000_000)
	for i := range lines {
		lines[i] = strconv.Itoa(i)
	}
	h := history(reads(lines...), wrote(Results, lines...))
	for b.Loop() {
		if noticed := Learn(h).CheckSensitivity(Results); !noticed.Replaced {
			b.Fatalf("%+v", noticed)
		}
	}
}

// BenchmarkLargeJob is the same for a job, whose markers are learned from its 100,000 records.
func BenchmarkLargeJob(b *testing.B) {
	records := make([]string, 100_000)
	for i := range records {
		records[i] = "order-" + strconv.Itoa(i)
	}
	h := history(out(records...))
	for b.Loop() {
		if noticed := Learn(h, h).CheckSensitivity("out"); !noticed.Replaced {
			b.Fatalf("%+v", noticed)
		}
	}
}
