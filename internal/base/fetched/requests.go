package fetched

import "github.com/twmb/franz-go/pkg/kmsg"

// The replica ids of those who are not followers.
const (
	Consumer  int32 = -1
	Debugging int32 = -2 // any replica responds to ListOffsets, with its own log end
	Moving    int32 = -3 // a replica that moves between log directories fetches from any replica, up to its log end
)

// The timestamps that stand for the ends of a log in ListOffsets.
const (
	Latest   int64 = -1
	Earliest int64 = -2
)

// maxBytes is how many bytes of batches a request asks for.
const maxBytes = 1 << 20

// Request returns a consumer's Fetch for one partition. It does not wait for records.
func Request(topic string, partition int32, offset int64) *kmsg.FetchRequest {
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition = partition
	p.FetchOffset = offset
	p.PartitionMaxBytes = maxBytes
	q := kmsg.NewPtrFetchRequest()
	q.Version = 12 // the last one with names of topics
	q.MaxBytes = maxBytes
	q.Topics = []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	return q
}

// OffsetRequest returns a ListOffsets for one partition.
func OffsetRequest(replica int32, topic string, partition int32, timeMs int64) *kmsg.ListOffsetsRequest {
	q := kmsg.NewPtrListOffsetsRequest()
	q.ReplicaID = replica
	AddPartition(q, topic, partition, timeMs)
	return q
}

// AddPartition adds a partition to a ListOffsets, and returns its entry. Add those of a topic one after the other.
func AddPartition(q *kmsg.ListOffsetsRequest, topic string, partition int32, timeMs int64) *kmsg.ListOffsetsRequestTopicPartition {
	if n := len(q.Topics); n == 0 || q.Topics[n-1].Topic != topic {
		q.Topics = append(q.Topics, kmsg.ListOffsetsRequestTopic{Topic: topic})
	}
	p := kmsg.NewListOffsetsRequestTopicPartition()
	p.Partition = partition
	p.Timestamp = timeMs
	t := &q.Topics[len(q.Topics)-1]
	t.Partitions = append(t.Partitions, p)
	return &t.Partitions[len(t.Partitions)-1]
}
