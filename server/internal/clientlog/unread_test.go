package clientlog_test

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"log/slog"
	"math"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// subscribe lets the only member of the group readers join, or join again, and returns its heartbeat.
func subscribe(s *stage, memberID, topic string, assignment []byte, owned ...int32) *kmsg.HeartbeatRequest {
	s.Coordinator("readers")
	q := join("range")
	q.MemberID = memberID
	q.Protocols[0].Metadata = (&kmsg.ConsumerMemberMetadata{
		Version: 1, Topics: []string{topic}, OwnedPartitions: []kmsg.ConsumerMemberMetadataOwnedPartition{{Topic: topic, Partitions: owned}},
	}).AppendTo(nil)
	joined := s.ask(q).(*kmsg.JoinGroupResponse)
	s.ask(&kmsg.SyncGroupRequest{
		Group: "readers", MemberID: joined.MemberID, Generation: joined.Generation,
		GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{{MemberID: joined.MemberID, MemberAssignment: assignment}},
	})
	return &kmsg.HeartbeatRequest{Group: "readers", MemberID: joined.MemberID, Generation: joined.Generation}
}

func assignmentOf(topic string, partitions ...int32) []byte {
	return (&kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: topic, Partitions: partitions}}}).AppendTo(nil)
}

func beatFor(s *stage, beat kmsg.Request, seconds int) {
	for range seconds {
		s.ask(beat)
		time.Sleep(time.Second)
	}
}

func TestSubscribedTopicWithoutAnOwner(t *testing.T) {
	warning := []string{"group=readers topic=bills"}
	for name, test := range map[string]struct {
		assignment        []byte
		restarts, notices bool
		want              []string
	}{
		"no assignment":                   {want: warning},
		"no partitions":                   {assignment: assignmentOf("bills"), want: warning},
		"only another topic":              {assignment: assignmentOf("orders", 0), want: warning},
		"a restarted coordinator":         {restarts: true, want: warning},
		"an owner":                        {assignment: assignmentOf("bills", 0, 1)},
		"an unreadable assignment":        {assignment: []byte{1}},
		"a client that notices the topic": {notices: true},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, slog.LevelWarn, func(s *stage) {
				const text = "no member has its partitions"
				beat := subscribe(s, "", "bills", test.assignment)
				if test.restarts {
					s.Broker(0).Shutdown()
					s.Broker(0).Restart()
				}
				beatFor(s, beat, 20)
				s.CreateTopic("bills", 2)
				beatFor(s, beat, 20)
				s.Produce("bills", 1, minikafka.Values("a bill")...)
				beatFor(s, beat, 15)
				s.want(text)
				if test.notices {
					beat = subscribe(s, beat.MemberID, "bills", assignmentOf("bills", 0, 1))
				}
				beatFor(s, beat, 1)
				s.want(text, test.want...)
				beatFor(s, beat, 40)
				s.want(text)
			})
		})
	}
}

func TestRecordThatIsOlderThanItsRetention(t *testing.T) {
	const week = 7 * 24 * time.Hour
	for name, test := range map[string]struct {
		config, value string
		age           time.Duration
		want          []string
	}{
		"too old":             {"cleanup.policy", "delete", week + time.Second, []string{"older than its topic's retention"}},
		"just young enough":   {"cleanup.policy", "delete", week - time.Second, nil},
		"compacted":           {"cleanup.policy", "compact", 2 * week, nil},
		"kept for ever":       {"retention.ms", "-1", 2 * week, nil},
		"the broker's time":   {"message.timestamp.type", "LogAppendTime", 2 * week, nil},
		"a test of retention": {"retention.ms", "1", time.Second, nil},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, slog.LevelWarn, func(s *stage) {
				batch := rawclient.NewBatch("a bill").At(time.Now().Add(-test.age).UnixMilli())
				batch.Records[0].Key = []byte("ann")
				q := produce("bills", 1, rawclient.NewBatch(""))
				q.Topics[0].Partitions[0].Records = batch.Bytes()
				s.ask(q, q)
				s.ask(q)
				s.want("", test.want...)
			}, minikafka.Topic("bills", 1, minikafka.TopicConfig(test.config, test.value)))
		})
	}
}

func TestOldRecordsLeaveRoomForOtherWarnings(t *testing.T) {
	oldRecord := func(topic string) kmsg.Request {
		q := produce(topic, 1, rawclient.NewBatch(""))
		q.Topics[0].Partitions[0].Records = rawclient.NewBatch("a book").At(1).Bytes()
		return q
	}
	onStage(t, slog.LevelWarn, func(s *stage) {
		for client := range 3 {
			_, _ = s.dial(fmt.Sprint("client-", client)).Request(oldRecord("orders"))
		}
		s.want("", "clientID=client-0 topic=orders")
		for i := range 50 {
			topic := fmt.Sprint("topic-", i)
			s.CreateTopic(topic, 1)
			s.ask(oldRecord(topic))
		}
		s.take("")
		s.EmptyTopic("orders")
		s.ask(fetch("orders"))
		s.want("", "offset has been deleted")
	})
}

// Older releases of sarama send such batches.
func TestOldRecordInABatchWithoutAMaxTimestamp(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		const crcAt, attributesAt, maxTimestampAt = 17, 21, 35
		batch := rawclient.NewBatch("a book").At(time.Now().Unix()).Bytes()
		binary.BigEndian.PutUint64(batch[maxTimestampAt:], math.MaxUint64)
		binary.BigEndian.PutUint32(batch[crcAt:], crc32.Checksum(batch[attributesAt:], crc32.MakeTable(crc32.Castagnoli)))
		q := produce("orders", 1, rawclient.NewBatch(""))
		q.Topics[0].Partitions[0].Records = batch
		s.ask(q)
		s.want("", "older than its topic's retention")
	})
}

func TestDeletedOffset(t *testing.T) {
	for name, readFrom := range map[string]func(s *stage, offset int64){
		"in a fetch": func(s *stage, offset int64) {
			q := fetch("orders")
			q.Topics[0].Partitions[0].FetchOffset = offset
			s.ask(q)
		},
		"in a commit": func(s *stage, offset int64) {
			s.Coordinator("readers")
			s.ask(&kmsg.OffsetCommitRequest{Version: 7, Group: "readers", Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{
				Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}},
			}}})
			beat := subscribe(s, "", "orders", assignmentOf("orders", 0))
			s.ask(&kmsg.LeaveGroupRequest{Group: "readers", MemberID: beat.MemberID})
		},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, slog.LevelWarn, func(s *stage) {
				s.Produce("orders", 0, minikafka.Values("a book", "a pen")...)
				s.EmptyTopic("orders")
				for _, offset := range []int64{-1, 2, 3} {
					readFrom(s, offset)
				}
				s.want("")
				readFrom(s, 1)
				readFrom(s, 0)
				s.want("", `before the transaction's marker, so also reset the stopped group to the end" broker=0 `+
					"clientID=shop topic=orders partition=0 offset=1 logStart=2")
			})
		})
	}
}

// A running consumer can be ahead of its commit, for example by the marker of a transaction.
func TestCommitOfARunningConsumerIsIgnored(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		s.Produce("orders", 0, minikafka.Values("a book", "a pen")...)
		s.MoveCoordinator("readers", 0)
		s.ask(&kmsg.OffsetCommitRequest{Version: 7, Group: "readers", Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{
			Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1}},
		}}})
		beat := subscribe(s, "", "orders", assignmentOf("orders", 0))
		s.EmptyTopic("orders")
		subscribe(s, beat.MemberID, "orders", assignmentOf("orders", 0), 0)
		s.want("")
		s.MoveCoordinator("readers", 1)
		s.Group("readers")
		s.want("")
	}, minikafka.Brokers(3))
}
