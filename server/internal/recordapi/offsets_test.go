package recordapi_test

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/replication"
)

type listed = kmsg.ListOffsetsRequestTopicPartition

func listOffsets(partitions ...listed) *kmsg.ListOffsetsRequest {
	return &kmsg.ListOffsetsRequest{Version: 6, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{Topic: "orders", Partitions: partitions}}}
}

// at asks partition 0 for a timestamp.
func at(timestamp int64) listed { return listed{CurrentLeaderEpoch: -1, Timestamp: timestamp} }

func TestListOffsets(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.writeHistory()
		latest := at(replication.TimeLatest)
		ofReplica, ofDebugger := listOffsets(latest), listOffsets(latest)
		ofReplica.ReplicaID, ofDebugger.ReplicaID = follower, -2
		for _, row := range []struct {
			rule    string
			broker  int32
			request kmsg.Request
			want    string
		}{
			{"the latest offset is the high watermark", leader, listOffsets(latest), "0: offset=4 epoch=2"},
			{"for a replica it is the log end", leader, ofReplica, "0: offset=5 epoch=2"},
			{"the earliest offset is the log start", leader, listOffsets(at(replication.TimeEarliest)), "0: offset=1 epoch=0"},
			{"a search finds no deleted record", leader, listOffsets(at(0)), "0: offset=1 time=20 epoch=0"},
			{"it finds an equal timestamp", leader, listOffsets(at(30)), "0: offset=2 time=30 epoch=0"},
			{"or else the next", leader, listOffsets(at(31)), "0: offset=3 time=40 epoch=2"},
			{"it finds no uncommitted record", leader, listOffsets(at(50)), "0:"},
			{"a follower does not respond to consumers", follower, version(4, listOffsets(latest)), "0: NOT_LEADER_OR_FOLLOWER"},
			{"nor to replicas", follower, ofReplica, "0: NOT_LEADER_OR_FOLLOWER"},
			{"it responds to a debugging client", follower, ofDebugger, "0: offset=4 epoch=2"},
			{"a broker without a replica does not", outsider, ofDebugger, "0: NOT_LEADER_OR_FOLLOWER"},
			{"an older epoch is fenced", leader, listOffsets(listed{CurrentLeaderEpoch: 1}), "0: FENCED_LEADER_EPOCH"},
			{"a newer epoch is unknown", leader, listOffsets(listed{CurrentLeaderEpoch: 3}), "0: UNKNOWN_LEADER_EPOCH"},
			{"the partition must exist", leader, listOffsets(listed{Partition: 2}), "2: UNKNOWN_TOPIC_OR_PARTITION"},
			{"a repeated partition is refused once", leader, listOffsets(latest, listed{Partition: 1}, latest), "0: INVALID_REQUEST 1:"},
			{"an unknown special timestamp is refused", leader, version(11, listOffsets(at(-7))), "0: UNSUPPORTED_VERSION"},
		} {
			c.check(row.rule, row.broker, row.request, row.want)
		}
	})
}

func TestSpecialTimestampsNeedTheirVersions(t *testing.T) {
	inCluster(t, func(c cluster) {
		for _, ms := range []int64{10, 30, 20} {
			c.succeed(leader, produce(-1, batchTo(0, rawclient.NewBatch("a").At(ms))))
		}
		for _, row := range []struct {
			timestamp int64
			since     int16
			want      string
		}{
			{replication.TimeMax, 7, "0: offset=1 time=30 epoch=0"},
			{replication.TimeEarliestLocal, 8, "0: offset=0 epoch=0"},
			{replication.TimeLatestTiered, 9, "0:"},
			{replication.TimePendingUpload, 11, "0:"},
		} {
			rule, q := fmt.Sprintf("timestamp %d begins with version %d", row.timestamp, row.since), listOffsets(at(row.timestamp))
			c.check(rule, leader, version(row.since-1, q), "0: UNSUPPORTED_VERSION")
			c.check(rule, leader, version(row.since, q), row.want)
		}
	})
}

func TestListOffsetsReadCommitted(t *testing.T) {
	inCluster(t, func(c cluster) {
		x := c.begin("x", 0)
		c.succeed(leader, x.produce(x.to(0, 0)))
		latest, search := listOffsets(at(replication.TimeLatest)), listOffsets(at(0))
		c.check("read_uncommitted sees an open transaction", leader, latest, "0: offset=1 epoch=0")
		latest.IsolationLevel, search.IsolationLevel = 1, 1
		c.check("read_committed gets the last stable offset", leader, latest, "0: offset=0 epoch=0")
		c.check("its search ends there", leader, search, "0:")
	})
}

func TestListOffsetsOfANewLeader(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.Cut(c.Broker(leader), c.Broker(2))
		c.Cut(c.Broker(follower), c.Broker(2))
		c.store(0, "a")
		synctest.Wait()
		c.Broker(leader).Shutdown()
		q := listOffsets(at(replication.TimeLatest))
		c.check("its high watermark may be too low (KIP-207)", follower, version(5, q), "0: OFFSET_NOT_AVAILABLE")
		c.check("version 4 does not know that error", follower, version(4, q), "0: LEADER_NOT_AVAILABLE")
	})
}

func TestOffsetForLeaderEpoch(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.writeHistory()
		for _, row := range []struct {
			rule                              string
			broker, partition, current, epoch int32
			want                              string
		}{
			{"an epoch ends where the next begins", leader, 0, 2, 0, "0: epoch=0 end=3"},
			{"the current epoch ends at the log end", leader, 0, -1, 2, "0: epoch=2 end=5"},
			{"a future epoch has no end", leader, 0, 2, 3, "0:"},
			{"a client of an older epoch is fenced", leader, 0, 1, 0, "0: FENCED_LEADER_EPOCH"},
			{"only the leader responds", follower, 0, 2, 0, "0: NOT_LEADER_OR_FOLLOWER"},
			{"the partition must exist", leader, 2, 2, 0, "2: UNKNOWN_TOPIC_OR_PARTITION"},
		} {
			asked := []kmsg.OffsetForLeaderEpochRequestTopicPartition{{Partition: row.partition, CurrentLeaderEpoch: row.current, LeaderEpoch: row.epoch}}
			q := &kmsg.OffsetForLeaderEpochRequest{Version: 4, Topics: []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: "orders", Partitions: asked}}}
			c.check(row.rule, row.broker, q, row.want)
		}
	})
}

// deleteRecords returns a request for partition 0 with a timeout of one second.
func deleteRecords(topic string, offset int64) *kmsg.DeleteRecordsRequest {
	return &kmsg.DeleteRecordsRequest{TimeoutMillis: 1000, Topics: []kmsg.DeleteRecordsRequestTopic{{
		Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: offset}},
	}}}
}

func TestDeleteRecords(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.store(0, "a", "b", "c")
		internal, first := deleteRecords("__transaction_state", 0), deleteRecords("orders", 1)
		c.check("the topic must exist", outsider, internal, "0: UNKNOWN_TOPIC_OR_PARTITION")
		c.MoveTransactionCoordinator("x", outsider)
		c.check("it must not be internal", outsider, internal, "0: INVALID_TOPIC_EXCEPTION")
		c.check("the broker must have a replica", outsider, first, "0: NOT_LEADER_OR_FOLLOWER")
		c.SetTopicConfig("orders", "cleanup.policy", "compact")
		c.check("the role is checked before the policy", follower, first, "0: NOT_LEADER_OR_FOLLOWER")
		c.check("a compacted topic keeps its records", leader, first, "0: POLICY_VIOLATION")
		c.SetTopicConfig("orders", "cleanup.policy", "compact,delete")
		c.check("unless it also deletes", leader, first, "0: low=1")
		c.Cut(c.Broker(leader), c.Broker(2))
		c.check("the response waits for all followers", leader, deleteRecords("orders", 2), "0: REQUEST_TIMED_OUT low=1 after 1s")
		c.check("but only while they are alive", leader, deleteRecords("orders", 2), "0: low=2 after 100ms", c.Broker(2).Crash)
	})
}
