package bench

import (
	"encoding/binary"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// BenchmarkCodecs is the CPU time of a small compressed batch, as a ratio to that of the same records without
// compression. It sends batches of five real clients again, so that their work of compressing is left out. Each
// codec's row has the median and the highest ratio of those clients.
func BenchmarkCodecs(b *testing.B) {
	_, c := startMinikafka(b)
	for _, codec := range []string{"gzip", "snappy", "lz4", "zstd"} {
		var producing, reading []float64
		for _, client := range []string{"franz-go", "sarama", "kafka-go", "librdkafka", "java"} {
			var produce, read figures
			for range rounds {
				p, r := batchCosts(b, c, client+"."+codec)
				produce.ours, read.ours = append(produce.ours, p), append(read.ours, r)
				p, r = batchCosts(b, c, "franz-go.none")
				produce.peer, read.peer = append(produce.peer, p), append(read.peer, r)
			}
			producing = append(producing, median(produce.ours)/median(produce.peer))
			reading = append(reading, median(read.ours)/median(read.peer))
		}
		b.Logf("%-6s produce %.2f, at most %.2f; Records %.2f, at most %.2f",
			codec, median(producing), slices.Max(producing), median(reading), slices.Max(reading))
	}
	for b.Loop() {
	}
}

// batchCosts returns the CPU time of producing 1,000 copies of a stored batch to a new topic, and of reading them.
func batchCosts(b *testing.B, c *minikafka.Cluster, file string) (produceMs, readMs float64) {
	batch, err := os.ReadFile("../../log/testdata/batches/" + file)
	if err != nil {
		b.Fatal(err)
	}
	const baseTimestampAt, maxTimestampAt, producerIDAt = 27, 35, 43
	now := time.Now().UnixMilli()
	for at, value := range map[int]int64{baseTimestampAt: now, maxTimestampAt: now, producerIDAt: -1} {
		binary.BigEndian.PutUint64(batch[at:], uint64(value))
	}
	c.CreateTopic("orders", 1)
	defer c.DeleteTopic("orders")
	conn, err := rawclient.Dial(b.Context(), c.Leader("orders", 0).Addr())
	if err != nil {
		b.Fatal(err)
	}
	defer conn.Close()
	partitions := []kmsg.ProduceRequestTopicPartition{{Records: rawclient.Seal(batch)}}
	topics := []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: partitions}}
	q := &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 30_000, Topics: topics}
	produceMs = cpuMs(func() {
		for range 1000 {
			resp, err := conn.Request(q)
			if err != nil || resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode != 0 {
				b.Fatalf("%s: %+v, %v", file, resp, err)
			}
		}
	})
	readMs = cpuMs(func() {
		for range 10 { // One is too quick to measure.
			c.Records("orders")
		}
	})
	return produceMs, readMs / 10
}
