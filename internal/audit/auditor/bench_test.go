package auditor

import (
	"fmt"
	"runtime"
	"runtime/metrics"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// BenchmarkReport judges records of which some were sent twice. Its peer only decodes them. It also shows how much the heap
// grows beyond the logs, including garbage, and the longest time for which settling has held up a Produce request.
func BenchmarkReport(b *testing.B) {
	for _, load := range []struct{ records, valueBytes, duplicated int }{
		{records: 1_000_000, valueBytes: 100, duplicated: 10_000},
		{records: 300_000, valueBytes: 20, duplicated: 300_000},
	} {
		b.Run(fmt.Sprint(load.duplicated, "-of-", load.records), func(b *testing.B) {
			const perBatch = 100
			m := newFakeCluster()
			var pause time.Duration
			produce := func(s sentBatch) {
				began := time.Now()
				m.produce(s)
				pause = max(pause, time.Since(began))
			}
			for i := range load.records / perBatch {
				var values strings.Builder
				for j := range perBatch {
					fmt.Fprintf(&values, "%0*d ", load.valueBytes, perBatch*i+j)
				}
				s := sentBatch{values: values.String(), conn: int32(i / 100), ms: time.Hour.Milliseconds() + int64(i)}
				if i%(load.records/load.duplicated) == 0 {
					produce(sentBatch{values: s.values, ms: s.ms, conn: s.conn - 1, fate: "unanswered"})
				}
				produce(s)
			}
			runtime.GC()
			began := time.Now()
			logBytes := 0
			for _, batch := range m.stored[0] {
				_, _ = log.Records(batch, 0)
				logBytes += len(batch.Raw)
			}
			decoding := time.Since(began)
			runtime.GC()
			peak := watchHeap()
			for b.Loop() {
				if n := m.Report(m).Count(audit.Kinds()...); n != int64(load.duplicated) {
					b.Fatalf("%d records are duplicated", n)
				}
			}
			b.ReportMetric(b.Elapsed().Seconds()/float64(b.N)/decoding.Seconds(), "x-decoding")
			b.ReportMetric(float64(peak()-logBytes)/(1<<20), "heap-MiB")
			b.ReportMetric(pause.Seconds()*1000, "pause-ms")
		})
	}
}

// watchHeap samples the size of the heap until the function is called that it returns. That function returns the peak.
func watchHeap() (peakBytes func() int) {
	var peak int
	var watcher sync.WaitGroup
	stop := make(chan struct{})
	watcher.Go(func() {
		sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
		for tick := time.Tick(time.Millisecond); ; {
			metrics.Read(sample)
			peak = max(peak, int(sample[0].Value.Uint64()))
			select {
			case <-stop:
				return
			case <-tick:
			}
		}
	})
	return func() int {
		close(stop)
		watcher.Wait()
		return peak
	}
}
