// Producer writes 50,000 records a second to the topic orders of the cluster in its argument. Each second it prints the
// rate of acknowledgements.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const perSecond, perBatch, partitions = 50_000, 100, 1000

func main() {
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		panic(err)
	}
	var acknowledged atomic.Int64
	go func() {
		for last := time.Now(); ; last = time.Now() {
			time.Sleep(time.Second)
			_, _ = fmt.Fprintln(os.Stdout, float64(acknowledged.Swap(0))/time.Since(last).Seconds())
		}
	}()
	sent := 0
	for range time.Tick(time.Second / 10) { // a producer that falls behind misses ticks
		for i := range perSecond / 10 {
			r := &kgo.Record{Topic: "orders", Value: fmt.Appendf(nil, "%-100d", sent+i)}
			if i >= perBatch { // the first batch changes partition 0, which the page shows
				r.Partition = int32(sent / perBatch % partitions)
				sent++
			}
			client.Produce(context.Background(), r, func(_ *kgo.Record, err error) {
				if err == nil {
					acknowledged.Add(1)
				}
			})
		}
	}
}
