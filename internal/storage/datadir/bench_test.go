package datadir_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/server/cluster"
)

// BenchmarkSafeCommits writes one batch at a time to three replicas, in turn with and without safe commits.
func BenchmarkSafeCommits(b *testing.B) {
	for _, kB := range []int{1, 500} {
		b.Run(fmt.Sprint(kB, "kB"), func(b *testing.B) {
			var clusters []*mini.Cluster
			for _, safe := range []bool{true, false} {
				o := options(b.TempDir())
				o.SafeCommits, o.Topics = safe, []cluster.Topic{{Name: "orders", Partitions: 1}}
				clusters = append(clusters, start(b, o))
			}
			var took [2][]time.Duration
			value := strings.Repeat("x", 1000*kB)
			for b.Loop() {
				for i, c := range clusters {
					begin := time.Now()
					produce(b, c, value)
					took[i] = append(took[i], time.Since(begin))
				}
			}
			median := func(i int) float64 { return 1000 * slices.Sorted(slices.Values(took[i]))[b.N/2].Seconds() }
			b.ReportMetric(median(0), "ms-safe")
			b.ReportMetric(median(1), "ms-no-sync")
			b.ReportMetric(median(0)/median(1), "safe/no-sync")
		})
	}
}
