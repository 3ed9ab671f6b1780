package auditor

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/lag"
	"github.com/minikafka/minikafka/log"
)

func TestNewFetchRequestNamesItsReplicaInTheState(t *testing.T) {
	t.Parallel()
	for id, want := range map[int32]bool{-1: false, 1: true} {
		if got := fromReplica(&kmsg.FetchRequest{Version: 15, ReplicaID: -1, ReplicaState: kmsg.FetchRequestReplicaState{ID: id}}); got != want {
			t.Errorf("the id %d is that of a follower: %t, want %t", id, got, want)
		}
	}
}

func TestFetchOfTwoTopicsHasAnOffsetForEach(t *testing.T) {
	t.Parallel()
	for _, topics := range [][]kmsg.FetchRequestTopic{{{Topic: "a"}, {Topic: "b"}}, {{TopicID: [16]byte{1}}, {TopicID: [16]byte{2}}}} {
		topics[0].Partitions = []kmsg.FetchRequestTopicPartition{{FetchOffset: 3}}
		topics[1].Partitions = []kmsg.FetchRequestTopicPartition{{FetchOffset: 5}}
		second := &kmsg.FetchResponseTopic{Topic: topics[1].Topic, TopicID: topics[1].TopicID}
		if got := wanted(&kmsg.FetchRequest{Topics: topics}, second, 0); got != 5 {
			t.Errorf("the second topic is read from offset %d, want 5", got)
		}
	}
}

func TestReadCommittedConsumerNeedsNoAbortedTransaction(t *testing.T) {
	t.Parallel()
	for name, batches := range map[string][]string{
		"the transaction is committed":        {"~a=1", "commit"},
		"the cleaner has emptied its records": {"_~a=1", "abort"},
		"the cleaner has emptied its marker":  {"~a=1", "_abort"},
	} {
		w := watch{ledger: NewLedger(), partition: &partitionLedger{}, response: &kmsg.FetchResponseTopicPartition{LastStableOffset: 2}, committed: true}
		for i, text := range batches {
			w.see(new(batchAt(t, text, int64(i))))
		}
		if breaches := w.ledger.settled.breaches; len(breaches) > 0 {
			t.Errorf("%s: %s", name, breaches[0].Cause)
		}
	}
}

// offsetLookup is a cluster that calls a function for the committed offsets.
type offsetLookup struct {
	*scene
	committed func() int64
}

func (s offsetLookup) Committed(string) map[log.PartitionID]int64 {
	return map[log.PartitionID]int64{partitionOf(0, 0): s.committed()}
}

func TestGroupMayGoBackDuringAReport(t *testing.T) {
	t.Parallel()
	afterSteps(t, "send a b, a group reads, it commits the end, it commits the end", func(t *testing.T, s *scene) {
		goBack := func() int64 {
			s.commitGroupAt(1)
			return 1
		}
		if breaches := s.ledger.snapshot(offsetLookup{s, goBack}, nil, false).compareOffsets(); len(breaches) > 0 {
			t.Error(breaches[0].Cause)
		}
	})
}

func TestOffsetOfATransactionMayBeAborted(t *testing.T) {
	t.Parallel()
	afterSteps(t, "send a b, a group reads, it commits the start", func(t *testing.T, s *scene) {
		s.firstGroup().answer(&kmsg.TxnOffsetCommitRequest{Group: "group", Topics: []kmsg.TxnOffsetCommitRequestTopic{
			{Topic: topicName(0), Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 2}}},
		}}, &kmsg.TxnOffsetCommitResponse{Topics: []kmsg.TxnOffsetCommitResponseTopic{
			{Topic: topicName(0), Partitions: []kmsg.TxnOffsetCommitResponseTopicPartition{{}}},
		}})
		if breaches := s.ledger.snapshot(offsetLookup{s, func() int64 { return 0 }}, nil, false).compareOffsets(); len(breaches) > 0 {
			t.Error(breaches[0].Cause)
		}
	})
}

func TestPartitionsOfAGroup(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		steps string
		want  []lag.Partition
	}{
		"a tool has set its offset":  {"it commits the start", []lag.Partition{{Topic: topicName(0)}}},
		"its topic is created again": {"a group reads, it commits the start, recreate the topic", nil},
	} {
		afterSteps(t, row.steps, func(t *testing.T, s *scene) {
			if groups, _ := s.ledger.Groups(); !slices.Equal(groups[0].Partitions, row.want) {
				t.Errorf("%s: the group has %+v, want %+v", name, groups[0].Partitions, row.want)
			}
		})
	}
}

// A response with an error has the offset -1, which otherwise means that the group has none.
func TestFailedOffsetFetchNamesNoOffset(t *testing.T) {
	t.Parallel()
	afterSteps(t, "send a b, a group reads, it commits the end", func(t *testing.T, s *scene) {
		s.tellGroup(kmsg.OffsetFetchResponseTopicPartition{Offset: -1, ErrorCode: kerr.UnstableOffsetCommit.Code})
		outsider := &simulatedGroup{history: s.history, log: s.firstGroup().log, address: s.next()}
		outsider.fetch()
		if found := named(s.report()); found != "" {
			t.Errorf("a consumer outside the group causes %q", found)
		}
	})
}
