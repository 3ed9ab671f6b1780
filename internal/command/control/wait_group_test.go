package control

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

// keepsWaiting fails unless a command times out for a reason.
func keepsWaiting(t *testing.T, e *Executor, command, reason string) {
	t.Helper()
	var resp Response
	must(t, e.cluster.Wait(reason, func() bool { // On a busy machine, the timeout can pass before the first check.
		resp = e.Do(line(command + " --timeout=60ms"))
		return resp.Code != "timeout" || strings.Contains(resp.Error, reason)
	}))
	if resp.Code != "timeout" {
		t.Errorf("%s: want a timeout, got %+v", command, resp)
	}
}

func TestWaitGroup(t *testing.T) {
	e := newExecutor(t)
	const stable, caughtUp = "wait group readers", "wait group readers --caught-up=true"
	keepsWaiting(t, e, stable, "no consumer has joined it")
	keepsWaiting(t, e, caughtUp, "no consumer has joined it")
	write(t, e, "orders", 0, cluster.Values("a", "b")...)
	member := join(t, e, 0, 0)
	script(t, e, stable+` -> group "readers" is stable`)
	keepsWaiting(t, e, caughtUp, "orders/0: the record at offset 1 is not committed")
	member.Close()
	keepsWaiting(t, e, stable, "readers: Empty")
	keepsWaiting(t, e, caughtUp, "offset 1 is not committed")
	member = join(t, e, 1, 1)
	script(t, e, caughtUp+` -> group "readers" is caught up`)
	member.Close()
	script(t, e, caughtUp+" -> is caught up")
}

func TestCaughtUpIgnoresMarkersAndAbortedRecords(t *testing.T) {
	e := newExecutor(t)
	const caughtUp = "wait group readers --caught-up=true"
	w, err := engine.NewTxnWriter(t.Context(), e.cluster, "copier", "orders")
	must(t, err, w.Write(0, cluster.Record{}), w.Commit())
	script(t, e, "groups reset readers orders --to=0")
	keepsWaiting(t, e, caughtUp, "offset 0 is not committed")
	script(t, e, "groups reset readers --to=1", caughtUp+" -> is caught up")
	must(t, w.Write(0, cluster.Record{}))
	keepsWaiting(t, e, caughtUp, "a transaction is open at offset 2")
	must(t, w.Abort())
	script(t, e, caughtUp+" -> is caught up")
}

func TestCaughtUpChecksATopicThatIsNotAssignedYet(t *testing.T) {
	topics := []string{"late", "missing", "orders"}
	ofKafkaGo := (&kmsg.ConsumerMemberMetadata{Topics: topics}).AppendTo(nil)
	ofKafkaGo[1] = 1 // It names this version, but has only the fields of version 0.
	for name, subscription := range map[string][]byte{
		"version 0": (&kmsg.ConsumerMemberMetadata{Topics: topics}).AppendTo(nil),
		"version 3": (&kmsg.ConsumerMemberMetadata{Version: 3, Topics: topics}).AppendTo(nil),
		"kafka-go":  ofKafkaGo,
	} {
		t.Run(name, func(t *testing.T) { waitsForLateTopic(t, subscription) })
	}
}

func waitsForLateTopic(t *testing.T, subscription []byte) {
	e := newExecutor(t)
	coordinator := func() (cluster.Node, error) { return e.cluster.Coordinator("readers") }
	joined, err := engine.Ask[*kmsg.JoinGroupResponse](t.Context(), e.cluster, coordinator, &kmsg.JoinGroupRequest{
		Version: 3, Group: "readers", SessionTimeoutMillis: 300_000, RebalanceTimeoutMillis: 300_000, ProtocolType: "consumer",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription}},
	})
	must(t, err)
	assignment := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: "orders", Partitions: []int32{0}}}}
	_, err = engine.Ask[*kmsg.SyncGroupResponse](t.Context(), e.cluster, coordinator, &kmsg.SyncGroupRequest{
		Group: "readers", Generation: joined.Generation, MemberID: joined.MemberID,
		GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{{MemberID: joined.MemberID, MemberAssignment: assignment.AppendTo(nil)}},
	})
	must(t, err)
	const caughtUp = "wait group readers --caught-up=true"
	script(t, e, caughtUp+" -> is caught up", "topics create late")
	write(t, e, "late", 0, cluster.Values("a")...)
	keepsWaiting(t, e, caughtUp, "late/0: the record at offset 0 is not committed")
}
