package run

import (
	"maps"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/explore/alias"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// newRun returns a run on a cluster with one broker and some topics, and a function that sends a request, which the run notes.
func newRun(t *testing.T, spec Spec, topics ...string) (*Run, func(kmsg.Request)) {
	t.Helper()
	o := cluster.NewOptions()
	o.Brokers = 1
	for _, name := range topics {
		o.Topics = append(o.Topics, cluster.Topic{Name: name, Partitions: 2})
	}
	c, err := mini.New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	spec.Baseline = scenario.NoBaseline()
	r := &Run{Spec: spec, Cluster: c, topics: topicNotes{atFirstRecord: map[string]judge.Settings{}, requested: map[string]judge.Settings{}}}
	note := func(q *faults.Request) (kmsg.Response, error) {
		r.noteTopics(q)
		return q.Work()
	}
	if _, err := engine.Of(r.Cluster).Faults.Trap(faults.Fault{Count: faults.Always, Handle: note}, true); err != nil {
		t.Fatal(err)
	}
	conn, err := rawclient.Dial(t.Context(), c.Addrs()[0])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return r, func(q kmsg.Request) {
		if _, err := conn.Request(q); err != nil {
			t.Fatal(err)
		}
	}
}

func produceTo(topic string) kmsg.Request {
	partitions := []kmsg.ProduceRequestTopicPartition{{Records: rawclient.NewBatch("a").Bytes()}}
	return &kmsg.ProduceRequest{Version: 9, Acks: 1, Topics: []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: partitions}}}
}

func TestNotesOfTopics(t *testing.T) {
	t.Parallel()
	strict := judge.Rules{Strict: true}
	for name, c := range map[string]struct {
		spec          Spec
		notesSettings bool
	}{
		"strict":      {Spec{Rules: strict}, true},
		"not strict":  {Spec{}, true},
		"an accident": {Spec{Rules: strict, Scenario: scenario.Scenario{Accident: &scenario.Accident{}}}, false},
	} {
		r, send := newRun(t, c.spec, "orders", "bills")
		send(&kmsg.OffsetCommitRequest{Version: 8, Group: "billing"})
		send(&kmsg.CreateTopicsRequest{Version: 5, Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: "bills", ReplicationFactor: 2}, {Topic: "new", ReplicationFactor: 2},
		}})
		send(produceTo("orders"))
		if err := r.Cluster.DeleteTopic("orders"); err != nil {
			t.Fatal(err)
		}
		send(produceTo("orders"))

		var wantFirst, wantRequested map[string]judge.Settings
		if c.notesSettings {
			wantFirst = map[string]judge.Settings{"orders": {Partitions: 2, Replicas: 1, MinISR: 1}}
			wantRequested = map[string]judge.Settings{"bills": {Replicas: 2}}
		}
		written, first, requested := r.topics.snapshot()
		if !slices.Equal(written, []string{"orders"}) || !maps.Equal(first, wantFirst) || !maps.Equal(requested, wantRequested) {
			t.Errorf("%s: got records for %q, the settings %v, and the requests %v", name, written, first, requested)
		}
	}
}

func TestOnlyATopicWithRecordsCountsAsDeleted(t *testing.T) {
	t.Parallel()
	r, send := newRun(t, Spec{Rules: judge.Rules{Strict: true}}, "kept", "deleted")
	o := Observation{Layouts: map[string]Layout{}}
	o.Sent = []string{"deleted", "kept", "unknown"}
	for _, topic := range o.Sent {
		if err := engine.Of(r.Cluster).Owner().Sent(topic, sent.Call{ID: "a", Failed: true}); err != nil {
			t.Fatal(err)
		}
	}
	send(produceTo("kept"))
	send(produceTo("deleted"))
	if err := r.Cluster.DeleteTopic("deleted"); err != nil {
		t.Fatal(err)
	}
	send(&kmsg.MetadataRequest{Version: 9, Topics: []kmsg.MetadataRequestTopic{{Topic: kmsg.StringPtr("unknown")}}})
	r.AddTopics(&o)
	if !slices.Equal(o.Topics, []string{"kept", "deleted", "unknown"}) || !slices.Contains(o.UnknownTopics, "unknown") {
		t.Errorf("got the topics %q, of which %q are unknown", o.Topics, o.UnknownTopics)
	}
	for topic, partitions := range map[string]int{"kept": 2, "deleted": 2, "unknown": 0} {
		if s := o.Sends[topic]; s.Deleted != (topic == "deleted") || s.Partitions != partitions {
			t.Errorf("%s: got %+v", topic, s)
		}
	}
}

func TestRequestedSettings(t *testing.T) {
	t.Parallel()
	type request = kmsg.CreateTopicsRequestTopic
	config := func(name string, value *string) request {
		return request{ReplicationFactor: -1, Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: name, Value: value}}}
	}
	for name, c := range map[string]struct {
		request request
		want    judge.Settings
	}{
		"factor":     {request{ReplicationFactor: 3}, judge.Settings{Replicas: 3}},
		"assignment": {request{ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{0, 1}}}}, judge.Settings{Replicas: 2}},
		"minimum":    {config("min.insync.replicas", kmsg.StringPtr("1")), judge.Settings{MinISR: 1}},
		"unclean":    {config("unclean.leader.election.enable", kmsg.StringPtr("true")), judge.Settings{Unclean: true}},
		"null":       {config("min.insync.replicas", nil), judge.Settings{}},
	} {
		if got := requestedSettings(c.request); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestNamesInARun(t *testing.T) {
	t.Parallel()
	r := &Run{Spec: Spec{Baseline: &scenario.Baseline{
		Aliases:  alias.Learn(judge.Rules{}.Ignores, []string{"orders-ab", "bills-ab", "input"}, []string{"orders-cd", "bills-cd", "input"}),
		Replicas: map[string]int{"orders-*": 3}, Reads: map[string]bool{"input": true},
	}}}
	r.Rules.Ignored = []string{"metrics"}
	for topic, want := range map[string]bool{"orders-ef": true, "metrics": true, "input": true, "__consumer_offsets": true, "other": false} {
		if got := r.needs(topic); got != want {
			t.Errorf("needs(%s) is %v, want %v", topic, got, want)
		}
	}
	r.Scenario.Target = accident.Target{Topic: "orders-*"}
	r.topics.written = []string{"bills-ef", "orders-ef"}
	if got := r.target().Topic; got != "orders-ef" {
		t.Errorf("the accident is at %s, want orders-ef", got)
	}
}
