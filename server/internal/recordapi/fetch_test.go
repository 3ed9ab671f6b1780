package recordapi_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

type fetched = kmsg.FetchRequestTopicPartition

// fetch returns a consumer's request for orders, which waits for one byte for up to a second.
func fetch(partitions ...fetched) *kmsg.FetchRequest {
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.ReplicaID = 12, -1
	q.MinBytes, q.MaxWaitMillis = 1, 1000
	q.Topics = []kmsg.FetchRequestTopic{{Topic: "orders", Partitions: partitions}}
	return q
}

func from(partition int32, offset int64) fetched {
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = partition, offset, 1<<20
	return p
}

// inEpochs reads partition 0 as a client that knows a leader epoch, and the epoch of its last record.
func inEpochs(offset int64, current, last int32) fetched {
	p := from(0, offset)
	p.CurrentLeaderEpoch, p.LastFetchedEpoch = current, last
	return p
}

func asReplica(id int32, q *kmsg.FetchRequest) *kmsg.FetchRequest {
	q.ReplicaID, q.ReplicaState.ID = id, id
	return q
}

func (c cluster) byID(v int16, q *kmsg.FetchRequest) *kmsg.FetchRequest {
	for i, t := range q.Topics {
		q.Topics[i].TopicID = c.topicID(t.Topic)
	}
	return version(v, q)
}

// writeHistory gives partition 0 the records a to e, with the timestamps 10 to 50. The record a is deleted, b and c have
// epoch 0, d has the current epoch 2, and e is not committed.
func (c cluster) writeHistory() {
	c.t.Helper()
	write := func(acks int16, value string, ms int64) {
		c.succeed(leader, produce(acks, batchTo(0, rawclient.NewBatch(value).At(ms))))
	}
	write(-1, "a", 10)
	write(-1, "b", 20)
	write(-1, "c", 30)
	c.succeed(leader, deleteRecords("orders", 1))
	c.MoveLeader("orders", 0, follower)
	c.MoveLeader("orders", 0, leader)
	write(-1, "d", 40)
	c.HoldReplication("orders", 0)
	write(1, "e", 50)
}

func TestFetch(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.writeHistory()
		formerLife := asReplica(follower, c.byID(15, fetch(from(0, 3))))
		formerLife.ReplicaState.Epoch = 0
		laterLife := asReplica(follower, c.byID(15, fetch(from(0, 3))))
		laterLife.ReplicaState.Epoch = math.MaxInt64
		for _, row := range []struct {
			rule    string
			broker  int32
			request kmsg.Request
			want    string
		}{
			{"a consumer reads up to the high watermark", leader, fetch(from(0, 1)), "0: 1/4/4 b c d"},
			{"it waits there", leader, fetch(from(0, 4)), "0: 1/4/4 after 1s"},
			{"it does not wait above it", leader, fetch(from(0, 5)), "0: 1/4/4"},
			{"nothing is above the log end", leader, fetch(from(0, 6)), "0: OFFSET_OUT_OF_RANGE"},
			{"nothing is below the log start", leader, fetch(from(0, 0)), "0: OFFSET_OUT_OF_RANGE"},
			{"one partition ends the wait of all", leader, fetch(from(0, 5), from(1, 0)), "0: 1/4/4 1: 0/0/0"},
			{"an unknown partition does not wait", leader, fetch(from(2, 0)), "2: UNKNOWN_TOPIC_OR_PARTITION"},
			{"it comes last, and lets others wait", leader, fetch(from(2, 0), from(1, 0)), "1: 0/0/0 2: UNKNOWN_TOPIC_OR_PARTITION after 1s"},
			{"version 13 has topic ids", leader, c.byID(13, fetch(from(0, 3))), "0: 1/4/4 d"},
			{"the topic id must exist", leader, version(13, fetch(from(0, 3))), "0: UNKNOWN_TOPIC_ID"},

			{"a follower serves version 11", follower, version(11, fetch(from(0, 3))), "0: 1/4/4 d"},
			{"only the leader serves version 10", follower, version(10, fetch(from(0, 3))), "0: NOT_LEADER_OR_FOLLOWER"},
			{"only a replica serves", outsider, c.byID(15, fetch(from(0, 3))), "0: NOT_LEADER_OR_FOLLOWER"},
			{"version 16 names the leader", outsider, c.byID(16, fetch(from(0, 3))), "0: NOT_LEADER_OR_FOLLOWER leader=0 epoch=2 address of 0"},

			{"the current epoch is served", leader, c.byID(16, fetch(inEpochs(3, 2, -1))), "0: 1/4/4 d"},
			{"an older epoch is fenced", leader, c.byID(16, fetch(inEpochs(3, 1, -1))), "0: FENCED_LEADER_EPOCH leader=0 epoch=2 address of 0"},
			{"also epoch 0, and on a follower", follower, fetch(inEpochs(3, 0, -1)), "0: FENCED_LEADER_EPOCH"},
			{"a newer epoch is unknown", leader, fetch(inEpochs(3, 3, -1)), "0: UNKNOWN_LEADER_EPOCH"},
			{"a client at the end of its epoch has not diverged", leader, fetch(inEpochs(3, 2, 0)), "0: 1/4/4 d"},
			{"a client beyond it has", leader, fetch(inEpochs(4, 2, 0)), "0: 1/4/4 epoch 0 ends at 3"},

			{"a replica reads up to the log end", leader, asReplica(follower, fetch(from(0, 3))), "0: 1/4/4 d e"},
			{"version 15 has its id elsewhere", leader, asReplica(follower, c.byID(15, fetch(from(0, 3)))), "0: 1/4/4 d e"},
			{"it reads only from the leader", follower, asReplica(0, fetch(from(0, 3))), "0: NOT_LEADER_OR_FOLLOWER"},
			{"it needs its current broker epoch", leader, formerLife, "0: NOT_LEADER_OR_FOLLOWER"},
			{"or a later one", leader, laterLife, "0: 1/4/4 d e"},
			{"it must be assigned, whatever its offset", leader, asReplica(outsider, fetch(from(0, 9))), "0: NOT_LEADER_OR_FOLLOWER"},
			{"with an epoch, it may know a newer assignment", leader, asReplica(outsider, fetch(inEpochs(3, 2, -1))), "0: UNKNOWN_LEADER_EPOCH"},
			{"its epoch is checked first", leader, asReplica(outsider, fetch(inEpochs(3, 1, -1))), "0: FENCED_LEADER_EPOCH"},
		} {
			c.check(row.rule, row.broker, row.request, row.want)
		}
	})
}

func TestFetchSizes(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.store(0, "a")
		c.store(0, "b")
		c.store(1, "c")
		size := int32(len(to(0, "a").Records))
		for _, row := range []struct {
			rule                   string
			min, max, partitionMax int32
			want                   string
		}{
			{"all fits exactly", 3 * size, 3 * size, 2 * size, "0: 0/2/2 a b 1: 0/1/1 c"},
			{"the partitions share the maximum", 1, 3*size - 1, 1000, "0: 0/2/2 a b 1: 0/1/1"},
			{"each partition has its own maximum", 1, 1000, 2*size - 1, "0: 0/2/2 a 1: 0/1/1 c"},
			{"only the first batch may exceed it", 1, 1000, 1, "0: 0/2/2 a 1: 0/1/1"},
			{"the response waits for the minimum", 3*size + 1, 1000, 1000, "0: 0/2/2 a b 1: 0/1/1 c after 1s"},
			{"the minimum is at most the maximum", 1000, size, 1000, "0: 0/2/2 a 1: 0/1/1"},
		} {
			first, second := from(0, 0), from(1, 0)
			first.PartitionMaxBytes, second.PartitionMaxBytes = row.partitionMax, row.partitionMax
			q := fetch(first, second)
			q.MinBytes, q.MaxBytes = row.min, row.max
			c.check(row.rule, leader, q, row.want)
		}
		q := fetch(from(0, 2), from(1, 0))
		q.MaxBytes = 1
		c.check("the first batch may be of a later partition", leader, q, "0: 0/2/2 1: 0/1/1 c")
		c.store(1, strings.Repeat("d", 1024))
		c.check("fetch.max.bytes applies", leader, fetch(from(1, 0)), "1: 0/2/2 c")
	}, minikafka.Config("fetch.max.bytes", "1024"))
}

func TestFetchWakesUp(t *testing.T) {
	inCluster(t, func(c cluster) {
		q := fetch(from(0, 0), from(1, 0))
		q.MinBytes = 2 * int32(len(to(0, "a").Records))
		c.check("when its partitions have the minimum together", leader, q, "0: 0/1/1 a 1: 0/1/1 b after 200ms",
			func() { c.store(0, "a") }, func() { c.store(1, "b") })
		c.check("on a follower", follower, fetch(from(0, 1)), "0: 0/2/2 c after 100ms", func() { c.store(0, "c") })
		release := c.HoldReplication("orders", 0)
		c.check("only when the record is committed", leader, fetch(from(0, 2)), "0: 0/3/3 d after 200ms", func() { c.store(0, "d") }, release)
		q = fetch(from(0, 0))
		q.MinBytes = 1000
		c.check("when its offset is deleted", leader, q, "0: OFFSET_OUT_OF_RANGE after 100ms", func() { c.succeed(leader, deleteRecords("orders", 1)) })
		c.check("when the epoch ends", leader, fetch(inEpochs(3, 0, -1)), "0: FENCED_LEADER_EPOCH after 100ms", func() { c.MoveLeader("orders", 0, follower) })
		c.check("when the topic is deleted", leader, fetch(from(1, 1)), "1: UNKNOWN_TOPIC_OR_PARTITION after 100ms", func() { c.DeleteTopic("orders") })
	})
}

func TestFetchReadCommitted(t *testing.T) {
	inCluster(t, func(c cluster) {
		x, y, z := c.begin("x", 0), c.begin("y", 0), c.begin("z", 0)
		for _, aborted := range []transaction{x, y} {
			c.succeed(leader, aborted.produce(aborted.to(0, 0)))
			aborted.end(false)
		}
		c.succeed(leader, z.produce(z.to(0, 0)))
		committed := func(offset int64) kmsg.Request {
			q := fetch(from(0, offset))
			q.IsolationLevel = 1
			return q
		}
		c.check("read_uncommitted gets everything", leader, fetch(from(0, 0)), "0: 0/4/5 x y z")
		for _, broker := range []int32{leader, follower} {
			c.check("read_committed stops at an open transaction, and learns of each aborted one", broker, committed(0),
				fmt.Sprintf("0: 0/4/5 x y aborted=%d@0 aborted=%d@2", x.producer, y.producer))
		}
		c.check("earlier transactions are left out", leader, committed(2), fmt.Sprintf("0: 0/4/5 y aborted=%d@2", y.producer))
		release := c.HoldReplication("orders", 0)
		c.check("it waits until the marker is replicated", leader, committed(4), "0: 0/6/6 z after 200ms", func() { z.end(true) }, release)
	})
}

func TestFetchOfTwoTopics(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.store(0, "a")
		q := fetch(from(0, 0))
		q.Topics = append(q.Topics, kmsg.FetchRequestTopic{Topic: "bills", Partitions: []fetched{from(0, 0)}})
		c.check("each name has an entry", leader, q, "0: 0/1/1 a | 0: 0/0/0")
		c.check("each id has an entry", leader, c.byID(13, q), "0: 0/1/1 a | 0: 0/0/0")
	}, minikafka.Topic("bills", 1, minikafka.Replicas(0, leader)))
}

func TestIncrementalFetch(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.store(0, "a")
		var session, epoch int32
		next := func(changed ...fetched) *kmsg.FetchRequest {
			q := fetch(changed...)
			q.SessionID, q.SessionEpoch, q.MaxWaitMillis = session, epoch, 0
			epoch++
			return q
		}
		session = c.succeed(leader, next(from(0, 0), from(1, 0))).(*kmsg.FetchResponse).SessionID
		c.check("the session keeps the offset", leader, next(), "0: 0/1/1 a")
		c.check("a request changes it", leader, next(from(0, 1)), "")
		c.succeed(leader, deleteRecords("orders", 1))
		c.check("a new log start is sent", leader, next(), "0: 1/1/1")
		c.check("so is a divergence", leader, next(inEpochs(2, 0, 0)), "0: 1/1/1 epoch 0 ends at 1")
		c.check("so is an error", leader, next(from(0, 2)), "0: OFFSET_OUT_OF_RANGE")
		c.check("an error is repeated", leader, next(), "0: OFFSET_OUT_OF_RANGE")
		waiting := next(from(0, 1))
		waiting.MaxWaitMillis = 1000
		c.check("a request that the next has overtaken is refused", leader, waiting, "INVALID_FETCH_SESSION_EPOCH after 1s",
			func() { c.succeed(leader, next()) })
		c.store(1, "b")
		waiting = next()
		waiting.MaxWaitMillis = 1000
		waiting.ForgottenTopics = []kmsg.FetchRequestForgottenTopic{{Topic: "orders", Partitions: []int32{1}}}
		c.check("a forgotten partition ends no wait", leader, waiting, " after 1s")
		c.check("the session keeps the leader epoch", leader, next(inEpochs(1, 1, -1)), "0: UNKNOWN_LEADER_EPOCH")
		c.check("a request corrects it", leader, next(inEpochs(1, 0, -1)), "0: 1/1/1")
		c.check("a session belongs to one broker", follower, next(), "FETCH_SESSION_ID_NOT_FOUND")
	})
}

func TestReadFromAFailedDisk(t *testing.T) {
	for rule, row := range map[string]struct {
		request kmsg.Request
		want    string
	}{
		"Fetch 5 does not know the error": {version(5, fetch(from(0, 0))), "0: NOT_LEADER_OR_FOLLOWER"},
		"Fetch 6 gets it":                 {version(6, fetch(from(0, 0))), "0: KAFKA_STORAGE_ERROR"},
		"a search by time gets it":        {listOffsets(at(0)), "0: KAFKA_STORAGE_ERROR"},
	} {
		t.Run(rule, func(t *testing.T) {
			inCluster(t, func(c cluster) {
				c.store(0, "a")
				c.check("other errors are not translated", leader, version(5, fetch(from(0, 2))), "0: OFFSET_OUT_OF_RANGE")
				c.Broker(leader).Disk(minikafka.Disk{FailRead: 1})
				c.check(rule, leader, row.request, row.want)
			})
		})
	}
}

var rackAware = minikafka.Config("replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector")

func inRack(rack string, p fetched) *kmsg.FetchRequest {
	q := version(11, fetch(p))
	q.Rack = rack
	return q
}

func TestPreferredReadReplica(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.store(0, "a")
		c.check("a consumer is sent to its rack", leader, inRack("west", from(0, 0)), "0: 0/1/1 prefer=1")
		c.check("it does not wait for that", leader, inRack("west", from(0, 1)), "0: 0/1/1 prefer=1")
		c.check("a rack without a replica reads from the leader", leader, inRack("north", from(0, 0)), "0: 0/1/1 a")
		c.check("a replica is not sent away", leader, asReplica(2, inRack("west", from(0, 0))), "0: 0/1/1 a")
		q := inRack("west", from(0, 0))
		q.SessionEpoch = 0
		q.SessionID = c.succeed(leader, q).(*kmsg.FetchResponse).SessionID
		q.SessionEpoch = 1
		c.check("a session repeats the preference", leader, q, "0: 0/1/1 prefer=1")
		c.check("errors come first", leader, inRack("west", inEpochs(0, 1, -1)), "0: UNKNOWN_LEADER_EPOCH")
		c.MoveLeader("orders", 1, 2)
		c.check("broker 0 can be preferred", 2, inRack("east", from(1, 0)), "1: 0/0/0 prefer=0")
		c.check("the leader's rack reads from the leader", 2, inRack("west", from(1, 0)), "1: 0/0/0 after 1s")

		c.Cut(c.Broker(leader), c.Broker(1))
		c.store(0, "b")
		c.check("the longest log is preferred", leader, inRack("west", from(0, 0)), "0: 0/1/1 prefer=2")
		c.Broker(2).Shutdown()
		c.check("it must be alive", leader, inRack("west", from(0, 0)), "0: 0/1/1 prefer=1")
		c.check("it must have the offset", leader, inRack("west", from(0, 2)), "0: 0/1/1")
		c.WaitISR("orders", 0, leader)
		c.check("it must be in sync", leader, inRack("west", from(0, 0)), "0: 0/2/2 a b")
	}, minikafka.Racks("east", "west", "west", "north"), minikafka.Config("replica.lag.time.max.ms", "2000"), rackAware)
}

func TestNoReplicaIsPreferred(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.store(0, "a")
		c.check("for a consumer without a rack", leader, inRack("", from(0, 0)), "0: 0/1/1 a")
		c.check("by a follower", follower, inRack("west", from(0, 0)), "0: 0/1/1 a")
	}, minikafka.Racks("east", "", "west", ""), rackAware)
}

func TestRacksNeedASelector(t *testing.T) {
	inCluster(t, func(c cluster) {
		c.store(0, "a")
		c.check("the leader serves all racks", leader, inRack("west", from(0, 0)), "0: 0/1/1 a")
	}, minikafka.Racks("east", "west", "west", "north"))
}
