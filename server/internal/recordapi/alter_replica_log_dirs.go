package recordapi

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
)

// AlterReplicaLogDirs serves AlterReplicaLogDirs (34), versions 1-2. A broker has one directory,
// where its replicas already are.
func AlterReplicaLogDirs(r *broker.Request, q *kmsg.AlterReplicaLogDirsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.AlterReplicaLogDirsResponse)
	for _, d := range q.Dirs {
		for _, t := range d.Topics {
			i := slices.IndexFunc(resp.Topics, func(a kmsg.AlterReplicaLogDirsResponseTopic) bool { return a.Topic == t.Topic })
			if i < 0 {
				i = len(resp.Topics)
				resp.Topics = append(resp.Topics, kmsg.AlterReplicaLogDirsResponseTopic{Topic: t.Topic})
			}
			for _, p := range t.Partitions {
				a := kmsg.AlterReplicaLogDirsResponseTopicPartition{Partition: p, ErrorCode: moveError(r.Broker, d.Dir, t.Topic, p)}
				resp.Topics[i].Partitions = append(resp.Topics[i].Partitions, a)
			}
		}
	}
	return resp, nil
}

// maxMovedName is what a file name of 255 bytes leaves for topic and partition. Kafka moves a
// replica to the directory TOPIC-PARTITION.UUID-future.
const maxMovedName = 255 - len(".") - 32 - len("-future")

func moveError(b *broker.Broker, dir, topic string, partition int32) int16 {
	t, replica, _ := b.Partition(b.Image(), topic, partition)
	switch {
	case len(fmt.Sprintf("%s-%d", topic, partition)) > maxMovedName:
		return kerr.InvalidTopicException.Code
	case dir != logDir(b):
		return kerr.LogDirNotFound.Code
	case t == nil:
		return kerr.UnknownTopicOrPartition.Code
	case replica == nil:
		return kerr.ReplicaNotAvailable.Code
	}
	return 0
}
