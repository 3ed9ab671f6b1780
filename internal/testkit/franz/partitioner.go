package franz

import "github.com/twmb/franz-go/pkg/kgo"

// AwaitLeaders lets a producer also choose partitions without a leader. Otherwise franz-go 1.19 fails a record without a key
// at once, if its last metadata is from before an election.
func AwaitLeaders() kgo.Opt {
	return kgo.RecordPartitioner(kgo.BasicConsistentPartitioner(func(topic string) func(*kgo.Record, int) int {
		return kgo.StickyKeyPartitioner(nil).ForTopic(topic).Partition
	}))
}
