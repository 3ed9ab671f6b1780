package predictions

import (
	"testing"

	"github.com/segmentio/kafka-go"
)

// The keys that docs/STRICT.md suggests for batches.
const (
	firstKey  = "40"
	secondKey = "67"
)

// kafka-go has the default partitioners of the other libraries.
func TestKeysOfTheGuideHaveDifferentPartitions(t *testing.T) {
	t.Parallel()
	var partitions []int
	for partition := range 500 {
		partitions = append(partitions, partition)
	}
	for name, b := range map[string]kafka.Balancer{"Java": kafka.Murmur2Balancer{}, "librdkafka": kafka.CRC32Balancer{}, "sarama": &kafka.Hash{}} {
		for n := 2; n <= len(partitions); n++ {
			partitionOf := func(key string) int { return b.Balance(kafka.Message{Key: []byte(key)}, partitions[:n]...) }
			if partitionOf(firstKey) == partitionOf(secondKey) {
				t.Errorf("%s puts both keys into the same one of %d partitions", name, n)
			}
		}
	}
}
