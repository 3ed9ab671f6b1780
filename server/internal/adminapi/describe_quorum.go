package adminapi

import (
	"fmt"
	"hash/fnv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// DescribeQuorum serves DescribeQuorum (55), versions 0-2. It describes the controllers, under
// the name of Kafka's metadata log. v1 adds times; v2 adds messages and the controllers'
// listeners. Clients reach controllers only through brokers, so the address is this broker's.
func DescribeQuorum(r *broker.Request, q *kmsg.DescribeQuorumRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DescribeQuorumResponse)
	if len(q.Topics) != 1 || q.Topics[0].Topic != broker.ClusterMetadata ||
		len(q.Topics[0].Partitions) != 1 || q.Topics[0].Partitions[0].Partition != 0 {
		refuseDescribeQuorum(q, resp)
		return resp, nil
	}
	quorum, err := r.Broker.Controller.Quorum(r.Ctx)
	if err != nil {
		resp.ErrorCode, resp.ErrorMessage = describedError(err)
		return resp, nil
	}
	p := kmsg.NewDescribeQuorumResponseTopicPartition()
	p.LeaderID, p.LeaderEpoch, p.HighWatermark = quorum.Leader, quorum.Epoch, quorum.HighWatermark
	p.CurrentVoters = quorumReplicas("controller", quorum.Voters)
	p.Observers = quorumReplicas("broker", quorum.Observers)
	partitions := []kmsg.DescribeQuorumResponseTopicPartition{p}
	resp.Topics = []kmsg.DescribeQuorumResponseTopic{{Topic: broker.ClusterMetadata, Partitions: partitions}}
	for _, v := range quorum.Voters {
		n := kmsg.DescribeQuorumResponseNode{NodeID: v.ID}
		if b := r.Broker.Image().Brokers[r.Broker.Config.ID]; b != nil {
			host, port := r.Endpoint(b)
			n.Listeners = []kmsg.DescribeQuorumResponseNodeListener{{Name: "CONTROLLER", Host: host, Port: uint16(port)}}
		}
		resp.Nodes = append(resp.Nodes, n)
	}
	return resp, nil
}

// refuseDescribeQuorum answers a request for anything but the metadata log.
func refuseDescribeQuorum(q *kmsg.DescribeQuorumRequest, resp *kmsg.DescribeQuorumResponse) {
	resp.ErrorMessage = new(string)
	for _, t := range q.Topics {
		topic := kmsg.DescribeQuorumResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			a := kmsg.DescribeQuorumResponseTopicPartition{Partition: p.Partition}
			a.ErrorCode, a.ErrorMessage = describedError(kerr.UnknownTopicOrPartition)
			topic.Partitions = append(topic.Partitions, a)
		}
		resp.Topics = append(resp.Topics, topic)
	}
}

// directoryID is the id of a node's only directory. It follows from the node's id.
func directoryID(kind string, id int32) [16]byte {
	hash := fnv.New128a()
	fmt.Fprint(hash, kind, id)
	return [16]byte(hash.Sum(nil))
}

// quorumReplicas describes nodes of a kind.
func quorumReplicas(kind string, replicas []election.QuorumReplica) []kmsg.DescribeQuorumResponseTopicPartitionReplicaState {
	ms := func(t time.Time) int64 {
		if t.IsZero() {
			return -1
		}
		return t.UnixMilli()
	}
	all := make([]kmsg.DescribeQuorumResponseTopicPartitionReplicaState, 0, len(replicas))
	for _, r := range replicas {
		all = append(all, kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
			ReplicaID: r.ID, ReplicaDirectoryID: directoryID(kind, r.ID), LogEndOffset: r.LogEnd,
			LastFetchTimestamp: ms(r.LastFetch), LastCaughtUpTimestamp: ms(r.LastCaughtUp),
		})
	}
	return all
}
