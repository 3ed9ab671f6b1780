package datadir_test

import (
	"bytes"
	"fmt"
	"runtime"
	"runtime/debug"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/testkit/cputime"
	"github.com/minikafka/minikafka/server/cluster"
)

// plainOptions are those of the command, with one topic.
func plainOptions(dir string, brokers, partitions int) cluster.Options {
	o := cluster.NewOptions()
	o.Brokers, o.DataDir, o.Topics = brokers, dir, []cluster.Topic{{Name: "orders", Partitions: partitions}}
	return o
}

// BenchmarkRestart starts three brokers that have a record in each partition.
func BenchmarkRestart(b *testing.B) {
	for _, partitions := range []int{200, 2000} {
		b.Run(fmt.Sprint(partitions, "partitions"), func(b *testing.B) {
			o := plainOptions(b.TempDir(), 3, partitions)
			c, err := mini.New(o)
			must(b, err)
			cl, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
			must(b, err)
			var records []*kgo.Record
			for p := range int32(partitions) {
				records = append(records, &kgo.Record{Topic: "orders", Partition: p, Value: []byte("one")})
			}
			must(b, cl.ProduceSync(b.Context(), records...).FirstErr())
			cl.Close()
			must(b, c.Close())
			measureStarts(b, func() cluster.Options { return o })
		})
	}
}

// BenchmarkStartAfterAKill starts a broker whose file was not closed, with batches of 1 kB.
func BenchmarkStartAfterAKill(b *testing.B) {
	for _, mb := range []int{5, 50} {
		b.Run(fmt.Sprint(mb, "MB"), func(b *testing.B) {
			c, err := mini.New(plainOptions(b.TempDir(), 1, 1))
			must(b, err)
			for range 1000 * mb {
				_, err := c.Produce("orders", 0, cluster.Record{Value: bytes.Repeat([]byte{'x'}, 1000)})
				must(b, err)
			}
			killed := running(b, c)
			must(b, c.Close())
			dir := b.TempDir()
			measureStarts(b, func() cluster.Options { return plainOptions(killed.write(b, dir), 1, 1) })
		})
	}
}

// measureStarts reports the processor time until a cluster is healthy, and the memory that it has taken by then.
func measureStarts(b *testing.B, prepare func() cluster.Options) {
	held := func() float64 {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return float64(m.Sys-m.HeapReleased) / 1e6
	}
	var seconds, mb float64
	for b.Loop() {
		o := prepare()
		debug.FreeOSMemory()
		memory, cpu := held(), cputime.Used()
		c, err := mini.New(o)
		must(b, err)
		must(b, c.WaitHealthy())
		seconds += (cputime.Used() - cpu).Seconds()
		mb += held() - memory
		must(b, c.Close())
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(seconds/float64(b.N), "cpu-s")
	b.ReportMetric(mb/float64(b.N), "MB")
}
