package auditor

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

func TestPromisesOfAFetchResponse(t *testing.T) {
	t.Parallel()
	type aborted = []kmsg.FetchResponseTopicPartitionAbortedTransaction
	const untold = "not told that a transaction was aborted"
	for name, row := range map[string]struct {
		batches         string // see replicaOf; the last stable offset is 3
		aborted         aborted
		proxy, follower bool
		want            string
	}{
		"the abort is named":           {batches: "~a=1 ~b=1 abort", aborted: aborted{{ProducerID: 7}}},
		"it is not named":              {batches: "~a=1 abort", want: untold},
		"another producer is named":    {batches: "~a=1 abort", aborted: aborted{{ProducerID: 8}}, want: untold},
		"a later offset is named":      {batches: "~a=1 ~b=1 abort", aborted: aborted{{ProducerID: 7, FirstOffset: 1}}, want: untold},
		"only the marker is sent":      {batches: "abort"},
		"an open transaction is sent":  {batches: "a=1 b=1 c=1 ~d=1", want: "above the last stable offset"},
		"a follower gets it":           {batches: "a=1 b=1 c=1 ~d=1", follower: true},
		"a proxy judges other brokers": {batches: "a=1 b=1 c=1 ~d=1", proxy: true},
	} {
		s := newFakePartition(t)
		s.Outside = row.proxy
		p := kmsg.FetchResponseTopicPartition{HighWatermark: 9, LastStableOffset: 3, AbortedTransactions: row.aborted}
		for i, text := range strings.Fields(row.batches) {
			p.RecordBatches = append(p.RecordBatches, batchAt(t, text, int64(i)).Raw...)
		}
		q := &kmsg.FetchRequest{ReplicaID: -1, IsolationLevel: 1}
		if row.follower {
			q.ReplicaID = 1
		}
		topic := kmsg.FetchResponseTopic{Topic: "orders", Partitions: []kmsg.FetchResponseTopicPartition{p, {Partition: 9}}}
		s.Answer(&Exchange{Request: q, Response: &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{topic}}})
		if found, says := summarize(s.Report(s)); (found == "") != (row.want == "") || !strings.Contains(says, row.want) {
			t.Errorf("%s: found %q with %q, want %q", name, found, says, row.want)
		}
	}
}

// offsetFive is a cluster whose groups have all committed the offset 5.
type offsetFive struct{ *fakePartition }

func (s offsetFive) Committed(string) map[log.PartitionID]int64 {
	return map[log.PartitionID]int64{s.id: 5}
}

func TestCommittedOffsetMustNotGoBack(t *testing.T) {
	t.Parallel()
	type commit struct {
		offset    int64
		address   string
		errorCode int16
		forged    bool
	}
	for name, row := range map[string]struct {
		second commit
		broken bool
	}{
		"the same offset":                        {second: commit{offset: 5}},
		"a higher offset":                        {second: commit{offset: 6}, broken: true},
		"a refused commit":                       {second: commit{offset: 6, errorCode: 16}},
		"a commit that a fault has acknowledged": {second: commit{offset: 6, forged: true}},
		"a commit that the first may overtake":   {second: commit{offset: 6, address: "other"}},
	} {
		s := newFakePartition(t)
		for _, c := range []commit{{offset: 5}, row.second} {
			s.Answer(&Exchange{
				Address: c.address, Forged: c.forged,
				Request: &kmsg.OffsetCommitRequest{Group: "billing", Topics: []kmsg.OffsetCommitRequestTopic{
					{Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: c.offset}}},
				}},
				Response: &kmsg.OffsetCommitResponse{Topics: []kmsg.OffsetCommitResponseTopic{
					{Topic: "orders", Partitions: []kmsg.OffsetCommitResponseTopicPartition{{ErrorCode: c.errorCode}}},
				}},
			})
		}
		if r := s.Report(offsetFive{s}); (len(r.Find(audit.BrokenPromise)) > 0) != row.broken {
			t.Errorf("after %s, want a broken promise: %t, got:\n%v", name, row.broken, r)
		}
	}
}

// Kafka responds to the topics and partitions of a request in any order.
func TestAnswerFindsItsPartition(t *testing.T) {
	t.Parallel()
	for _, topics := range [][]kmsg.ProduceRequestTopic{{{Topic: "a"}, {Topic: "b"}}, {{TopicID: [16]byte{1}}, {TopicID: [16]byte{2}}}} {
		resp := &kmsg.ProduceResponse{}
		for _, topic := range topics {
			partitions := []kmsg.ProduceResponseTopicPartition{{Partition: 0}, {Partition: 1}}
			resp.Topics = append(resp.Topics, kmsg.ProduceResponseTopic{Topic: topic.Topic, TopicID: topic.TopicID, Partitions: partitions})
		}
		for place := range 9 {
			if Answer(resp, &topics[1], 1, place/3, place%3) != &resp.Topics[1].Partitions[1] {
				t.Errorf("partition %d of topic %d of a request gets another one's response", place%3, place/3)
			}
		}
	}
}
