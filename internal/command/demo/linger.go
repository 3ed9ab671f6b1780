package demo

import (
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/base/notify"
)

// linger shows what producers with different settings make of the same records.
func linger(s *stage) {
	s.run(minikafka.Topic(topic, 1))

	s.printf("linger.ms is how long a producer waits for more records before it sends a batch.")
	s.printf("It matters when records come one by one. Here are 300, one each millisecond:\n")
	s.batchHeader()
	for _, ms := range []int{0, 5, 50} {
		s.batches(fmt.Sprintf("linger.ms=%d", ms), 300, time.Millisecond, kgo.ProducerLinger(time.Duration(ms)*time.Millisecond))
	}

	s.printf("\nbatch.size is how many bytes fit into a batch. It matters when records come all at once.")
	s.printf("Here are 10000 of 100 bytes each:\n")
	s.batchHeader()
	for _, size := range []int32{1000, 16384, 131072} {
		s.batches(fmt.Sprintf("batch.size=%d", size), 10_000, 0, kgo.ProducerBatchMaxBytes(size))
	}

	s.printf("\nA few large batches are less work for brokers than many small ones. But with linger.ms, each")
	s.printf("record arrives a little later.")
}

func (s *stage) batchHeader() {
	s.say("%-20s%10s%20s%20s", "", "batches", "records per batch", "records per second")
}

// batches sends records with a producer that has the option, one after each interval, and
// prints a row of the table.
func (s *stage) batches(setting string, records int, interval time.Duration, opt kgo.Opt) {
	client := s.client(kgo.ClientID(setting), kgo.ProducerBatchCompression(kgo.NoCompression()), opt)
	begin := time.Now()
	for i := range records {
		if interval > 0 {
			notify.Sleep(s.ctx, time.Until(begin.Add(time.Duration(i)*interval)))
		}
		client.Produce(s.ctx, kgo.StringRecord(strings.Repeat("x", 100)), nil)
	}
	s.check(client.Flush(s.ctx))
	perSecond := float64(records) / time.Since(begin).Seconds()
	b := s.Batches().Client(setting)
	s.say("%-20s%10d%20.0f%20.0f", setting, b.Batches, b.RecordsPerBatch(), perSecond)
}
