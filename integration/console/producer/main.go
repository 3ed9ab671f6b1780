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

const perSecond = 50_000

func main() {
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		panic(err)
	}
	var acknowledged atomic.Int64
	go func() {
		for last := time.Now(); ; last = time.Now() {
			<-time.After(time.Second)
			_, _ = fmt.Fprintln(os.Stdout, float64(acknowledged.Swap(0))/time.Since(last).Seconds())
		}
	}()
	sent := 0
	for range time.Tick(time.Second / 10) { // a producer that falls behind misses ticks
		for range perSecond / 10 {
			sent++
			client.Produce(context.Background(), kgo.SliceRecord(fmt.Appendf(nil, "%-100d", sent)), func(_ *kgo.Record, err error) {
				if err == nil {
					acknowledged.Add(1)
				}
			})
		}
	}
}
