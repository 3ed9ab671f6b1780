package explore_test

import (
	"testing"
	"time"
)

// BenchmarkPython explores a producer of six records: up to its first finding, and completely.
func BenchmarkPython(b *testing.B) {
	try := careless[0].explorer(b, build(b))
	var first, complete time.Duration
	for b.Loop() {
		first += try("--runs=1").Took
		complete += try().Took
	}
	b.ReportMetric(first.Seconds()/float64(b.N), "s/first-finding")
	b.ReportMetric(complete.Seconds()/float64(b.N), "s/complete")
}
