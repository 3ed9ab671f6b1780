package configs_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/internal/protocol/network"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/cluster"
)

// round is the virtual time between two writes of the workload.
const round = 200 * time.Millisecond

// workload is a client of a cluster in a synctest bubble. After its first failure it does nothing.
type workload struct {
	t       *testing.T
	cluster *mini.Cluster
	conns   map[int32]*rawclient.Conn
	failure string
}

// runWorkload writes records, a tombstone and an offset, lets the periodic tasks run, and reads
// all of it back. It returns the first thing that failed, or "".
func runWorkload(t *testing.T, s setting) string {
	t.Helper()
	o := s.options()
	o.Network = network.NewPipes()
	c, err := mini.New(o)
	if err != nil {
		t.Logf("start: %v", err)
		return "the cluster does not start"
	}
	w := &workload{t: t, cluster: c, conns: map[int32]*rawclient.Conn{}}
	defer w.close()
	w.produce("plain", rawclient.NewBatch("kept"))
	w.put("deleted", []byte("value"))
	w.put("deleted", nil)
	w.commitOffset()
	w.configureGroup(s.in(configs.Group))
	w.useFeatureOf(s.config.Name)
	for range 4 { // The cleaner needs one pass to find a tombstone, and another to remove it.
		time.Sleep(round)
		w.put("other", []byte("value"))
	}
	time.Sleep(round)
	w.expect("plain", "the record is gone", func(r cluster.Record) bool { return string(r.Value) == "kept" })
	w.expect("compacted", "the tombstone is gone", func(r cluster.Record) bool { return r.Value == nil })
	w.expectOffset()
	return w.failure
}

func (w *workload) close() {
	for _, conn := range w.conns {
		_ = conn.Close()
	}
	if err := w.cluster.Close(); err != nil {
		w.t.Error(err)
	}
}

// fail notes the first failure.
func (w *workload) fail(failure string) {
	if w.failure == "" {
		w.failure = failure
	}
}

// check fails the workload unless a request's error code is zero.
func (w *workload) check(request string, code int16) {
	if code != 0 {
		w.fail(request + ": " + kerr.TypedErrorForCode(code).Message)
	}
}

// ask sends a request to a broker. ok is false if there is no response.
func ask[R kmsg.Response](w *workload, broker int32, q kmsg.Request) (resp R, ok bool) {
	if w.failure != "" {
		return resp, false
	}
	got, err := w.request(broker, q)
	if err != nil {
		w.t.Logf("%s: %v", kmsg.NameForKey(q.Key()), err)
		w.fail("no response")
		return resp, false
	}
	return got.(R), true
}

func (w *workload) request(broker int32, q kmsg.Request) (kmsg.Response, error) {
	if w.conns[broker] == nil {
		conn, err := w.cluster.DialContext(w.t.Context(), "tcp", w.cluster.Addrs()[broker])
		if err != nil {
			return nil, err
		}
		w.conns[broker] = rawclient.New(conn, "workload")
	}
	return w.conns[broker].Request(q)
}

func (w *workload) put(key string, value []byte) {
	b := rawclient.NewBatch("")
	b.Records[0].Key = []byte(key)
	b.Records[0].Value = value
	w.produce("compacted", b)
}

func (w *workload) produce(topic string, b rawclient.Batch) {
	partitions := []kmsg.ProduceRequestTopicPartition{{Records: b.Bytes()}}
	q := &kmsg.ProduceRequest{
		Version: 12, Acks: -1, TimeoutMillis: 1000, TransactionID: new("t"),
		Topics: []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: partitions}},
	}
	if resp, ok := ask[*kmsg.ProduceResponse](w, 0, q); ok {
		w.check("Produce", resp.Topics[0].Partitions[0].ErrorCode)
	}
}

// The types of coordinators.
const (
	ofGroups       int8 = 0
	ofTransactions int8 = 1
)

// coordinator returns the id of the broker that coordinates everything of a type.
func (w *workload) coordinator(of int8) int32 {
	resp, ok := ask[*kmsg.FindCoordinatorResponse](w, 0, &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorType: of, CoordinatorKey: "any"})
	if !ok {
		return 0
	}
	w.check("FindCoordinator", resp.ErrorCode)
	time.Sleep(time.Millisecond) // Virtual time only passes when the coordinator has loaded its state.
	return resp.NodeID
}

func (w *workload) commitOffset() {
	partitions := []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1, LeaderEpoch: -1}}
	q := &kmsg.OffsetCommitRequest{Version: 8, Group: "readers", Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "plain", Partitions: partitions}}}
	if resp, ok := ask[*kmsg.OffsetCommitResponse](w, w.coordinator(ofGroups), q); ok {
		w.check("OffsetCommit", resp.Topics[0].Partitions[0].ErrorCode)
	}
}

func (w *workload) expectOffset() {
	q := &kmsg.OffsetFetchRequest{Version: 7, Group: "readers", Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "plain", Partitions: []int32{0}}}}
	resp, ok := ask[*kmsg.OffsetFetchResponse](w, w.coordinator(ofGroups), q)
	if !ok {
		return
	}
	w.check("OffsetFetch", resp.ErrorCode)
	if w.failure == "" && resp.Topics[0].Partitions[0].Offset != 1 {
		w.fail("the offset is gone")
	}
}

// expect fails the workload unless a topic has such a record.
func (w *workload) expect(topic, failure string, wanted func(cluster.Record) bool) {
	if w.failure != "" {
		return
	}
	records, err := w.cluster.Records(topic)
	if err != nil {
		w.t.Fatal(err)
	}
	if !slices.ContainsFunc(records, wanted) {
		w.fail(failure)
	}
}

// configureGroup sets configs of the group "members".
func (w *workload) configureGroup(set map[string]string) {
	for name, value := range set {
		q := &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "members",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}},
		}}}
		if resp, ok := ask[*kmsg.IncrementalAlterConfigsResponse](w, 0, q); ok {
			w.check("IncrementalAlterConfigs", resp.Resources[0].ErrorCode)
		}
	}
}

// useFeatureOf uses the feature that a config is about, unless every workload does.
func (w *workload) useFeatureOf(config string) {
	switch {
	case strings.Contains(config, "consumer."):
		w.joinConsumerGroup()
	case strings.Contains(config, "share."):
		w.joinShareGroup()
	case strings.Contains(config, "streams."):
		w.joinStreamsGroup()
	case strings.Contains(config, "transaction"), strings.Contains(config, "txn"), strings.HasPrefix(config, "producer."):
		w.commitTransaction()
	case strings.HasPrefix(config, "quota."):
		w.setQuota()
	}
}

// setQuota sets a quota that the workload stays far below.
func (w *workload) setQuota() {
	q := &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id"}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1e9}},
	}}}
	if resp, ok := ask[*kmsg.AlterClientQuotasResponse](w, 0, q); ok {
		w.check("AlterClientQuotas", resp.Entries[0].ErrorCode)
	}
}

func (w *workload) joinConsumerGroup() {
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Version, q.Group, q.MemberID = 1, "members", "m"
	q.RebalanceTimeoutMillis = 1000
	q.SubscribedTopicNames = []string{"plain"}
	q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	if resp, ok := ask[*kmsg.ConsumerGroupHeartbeatResponse](w, w.coordinator(ofGroups), q); ok {
		w.check("ConsumerGroupHeartbeat", resp.ErrorCode)
	}
}

func (w *workload) joinShareGroup() {
	q := &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: "members", MemberID: "m", SubscribedTopicNames: []string{"plain"}}
	if resp, ok := ask[*kmsg.ShareGroupHeartbeatResponse](w, w.coordinator(ofGroups), q); ok {
		w.check("ShareGroupHeartbeat", resp.ErrorCode)
	}
}

func (w *workload) joinStreamsGroup() {
	q := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	q.Group, q.MemberID, q.ProcessID = "members", "m", new("process")
	q.RebalanceTimeoutMillis = 1000
	q.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
		Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SubtopologyID: "0", SourceTopics: []string{"plain"}}},
	}
	none := []kmsg.TaskIDs{}
	q.ActiveTasks, q.StandbyTasks, q.WarmupTasks = none, none, none
	if resp, ok := ask[*kmsg.StreamsGroupHeartbeatResponse](w, w.coordinator(ofGroups), q); ok {
		w.check("StreamsGroupHeartbeat", resp.ErrorCode)
	}
}

func (w *workload) commitTransaction() {
	coordinator := w.coordinator(ofTransactions)
	initialize := &kmsg.InitProducerIDRequest{Version: 2, TransactionalID: new("t"), TransactionTimeoutMillis: 1}
	producer, ok := ask[*kmsg.InitProducerIDResponse](w, coordinator, initialize)
	if !ok {
		return
	}
	w.check("InitProducerId", producer.ErrorCode)
	w.produce("plain", rawclient.NewBatch("committed").From(producer.ProducerID, producer.ProducerEpoch, 0).InTransaction())
	end := &kmsg.EndTxnRequest{Version: 5, TransactionalID: "t", ProducerID: producer.ProducerID, ProducerEpoch: producer.ProducerEpoch, Commit: true}
	if resp, ok := ask[*kmsg.EndTxnResponse](w, coordinator, end); ok {
		w.check("EndTxn", resp.ErrorCode)
	}
}
