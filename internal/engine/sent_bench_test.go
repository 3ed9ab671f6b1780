package engine_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
)

// BenchmarkSent compares an audit of a million calls of Sent with reading their topic, whose records have 100 bytes of JSON.
func BenchmarkSent(b *testing.B) {
	const count = 1_000_000
	for name, idOf := range map[string]func(int) string{
		"numbers": func(i int) string { return fmt.Sprintf("order-%07d", i) },
		"random":  func(int) string { return fmt.Sprintf("%016x%016x", rand.Uint64(), rand.Uint64()) },
	} {
		b.Run(name, func(b *testing.B) {
			c := start(b, minikafka.Topic("orders", 1))
			var ids, values []string
			for i := range count {
				ids = append(ids, idOf(i))
				values = append(values, fmt.Sprintf(`{"time":%d,"id":%q,"note":%q}`, time.Now().UnixNano(), ids[i], strings.Repeat("a book ", 8)[:54-len(ids[i])]))
			}
			for some := range slices.Chunk(values, 5000) {
				c.Produce("orders", 0, minikafka.Values(some...)...)
			}
			calling := timeOf(func() {
				for _, id := range ids {
					c.Sent("orders", id, nil)
				}
			})
			var checking, reading time.Duration
			for b.Loop() {
				reading += timeOf(func() { c.Records("orders") })
				checking += timeOf(func() {
					if r := c.Audit(); len(r.Findings)+len(r.Unjudged) > 0 {
						b.Fatal(r)
					}
				})
			}
			b.ReportMetric(checking.Seconds()/reading.Seconds(), "check/read")
			b.ReportMetric(checking.Seconds()/float64(b.N), "s/check")
			b.ReportMetric(float64(calling.Nanoseconds())/count, "ns/call")
		})
	}
}

func timeOf(work func()) time.Duration {
	began := time.Now()
	work()
	return time.Since(began)
}
