package partitioner_test

import (
	"math"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/base/partitioner"
)

// FuzzOfKey compares with franz-go's default partitioner, which follows Kafka's Java producer.
func FuzzOfKey(f *testing.F) {
	const text = "order-\xff\x80\x00ä-1234567"
	for length := range len(text) + 1 {
		f.Add(text[:length])
	}
	f.Fuzz(func(t *testing.T, key string) {
		record := &kgo.Record{Key: append([]byte{}, key...)} // An empty key is hashed too, unlike a nil one.
		for _, partitions := range []int{1, 3, 64, math.MaxInt32} {
			want := kgo.StickyKeyPartitioner(nil).ForTopic("").Partition(record, partitions)
			if got := partitioner.OfKey(record.Key, partitions); int(got) != want {
				t.Errorf("key %q goes to partition %d of %d, want %d", key, got, partitions, want)
			}
		}
	})
}
