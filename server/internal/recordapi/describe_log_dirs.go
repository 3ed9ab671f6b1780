package recordapi

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/broker"
)

// DescribeLogDirs serves DescribeLogDirs (35), versions 1-5. A broker has one directory: its
// file. v4 adds the size of the volume.
func DescribeLogDirs(r *broker.Request, q *kmsg.DescribeLogDirsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DescribeLogDirsResponse)
	dir := kmsg.NewDescribeLogDirsResponseDir()
	dir.Dir = logDir(r.Broker)
	dir.TotalBytes, dir.UsableBytes = volume(r.Broker.Config.Path)
	dir.Topics = []kmsg.DescribeLogDirsResponseDirTopic{}

	asked := map[topicPartition]bool{}
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			asked[topicPartition{Topic: t.Topic, Partition: p}] = true
		}
	}
	replicas := r.Broker.Replicas.Replicas()
	slices.SortFunc(replicas, func(a, b *replication.Replica) int {
		return cmp.Or(cmp.Compare(a.Topic(), b.Topic()), cmp.Compare(a.ID().Partition, b.ID().Partition))
	})
	for _, replica := range replicas {
		if q.Topics != nil && !asked[topicPartition{Topic: replica.Topic(), Partition: replica.ID().Partition}] {
			continue
		}
		p := kmsg.NewDescribeLogDirsResponseDirTopicPartition()
		p.Partition = replica.ID().Partition
		l := replica.Log()
		p.Size, p.OffsetLag = l.Size(), max(l.HighWatermark()-l.LogEndOffset(), 0)
		last := len(dir.Topics) - 1
		if last < 0 || dir.Topics[last].Topic != replica.Topic() {
			dir.Topics = append(dir.Topics, kmsg.DescribeLogDirsResponseDirTopic{Topic: replica.Topic()})
			last++
		}
		dir.Topics[last].Partitions = append(dir.Topics[last].Partitions, p)
	}
	resp.Dirs = append(resp.Dirs, dir)
	return resp, nil
}

// logDir is the name of the broker's directory for clients.
func logDir(b *broker.Broker) string {
	absolute, _ := filepath.Abs(b.Config.Path) // "" after an error
	return cmp.Or(b.Config.LogDir, absolute, b.Config.Path)
}
