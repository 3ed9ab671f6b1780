package engine_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

func diagnosed(partition int32, minISR int, isr []int32) cluster.PartitionState {
	p := cluster.PartitionState{
		Topic: "orders", Partition: partition, Leader: 0, Replicas: []int32{0, 1, 2}, ISR: isr, MinISR: minISR,
		HighWatermark: 4, Logs: []cluster.ReplicaState{{Broker: 0, LogEnd: 5}},
	}
	engine.Diagnose(&p, engine.Outage{})
	return p
}

func TestTroubleNamesItsRepair(t *testing.T) {
	t.Parallel()
	for want, p := range map[string]cluster.PartitionState{
		"1 record is unreadable: bring broker 1 or 2 back": diagnosed(0, 2, []int32{0}),
		"bring the brokers 1 and 2 back":                   diagnosed(0, 3, []int32{0}),
		"is refused: give the partition more replicas":     diagnosed(0, 4, []int32{0, 1, 2}),
		"topics alter orders --set min.insync.replicas=1":  diagnosed(0, 2, []int32{0}),
	} {
		if !strings.Contains(p.Trouble, want) {
			t.Errorf("%q lacks %q", p.Trouble, want)
		}
	}
	p := diagnosed(0, 2, []int32{0})
	if engine.Diagnose(&p, engine.Outage{Controllers: "the controller"}); !strings.HasSuffix(p.Trouble, "; first bring back the controller") {
		t.Errorf("%q does not name the controller", p.Trouble)
	}
	if p := diagnosed(0, 2, []int32{0, 1}); p.Trouble != "" || p.Unreadable != 0 {
		t.Errorf("a partition at its minimum has trouble: %+v", p)
	}
}

func TestTroubleNamesWhatAnElectionNeeds(t *testing.T) {
	t.Parallel()
	const unclean = ", or elect an unclean leader, which may lose records"
	all := []int32{0, 1, 2}
	running := []cluster.ReplicaState{{Broker: 1, LogEnd: 5}}
	for want, c := range map[string]struct {
		cluster.PartitionState
		engine.Outage
	}{
		"the brokers 0 and 2": {cluster.PartitionState{Leader: -1, Replicas: all, ELR: []int32{2, 0}}, engine.Outage{Brokers: all}},
		"broker 2" + unclean: {
			cluster.PartitionState{Leader: -1, Replicas: all, ELR: []int32{2}, LastKnownELR: []int32{0}}, engine.Outage{Brokers: []int32{1, 2}},
		},
		"the brokers 0, 1 and 2":               {cluster.PartitionState{Leader: -1, Replicas: all}, engine.Outage{Brokers: all}},
		"broker 0, which has its only replica": {cluster.PartitionState{Leader: -1, Replicas: all[:1]}, engine.Outage{Brokers: all[:1]}},
		"broker 0":                             {cluster.PartitionState{Replicas: all, ISR: all[:1], HighWatermark: -1, Logs: running}, engine.Outage{Brokers: all[:1]}},
		"the controller": {
			cluster.PartitionState{Replicas: all, ISR: all, Logs: running}, engine.Outage{Brokers: all[:1], Controllers: "the controller"},
		},
		"the controller and broker 0": {
			cluster.PartitionState{Replicas: all, ISR: all[:1], Logs: running}, engine.Outage{Brokers: all[:1], Controllers: "the controller"},
		},
	} {
		engine.Diagnose(&c.PartitionState, c.Outage)
		if !strings.HasSuffix(c.Trouble, "neither written nor read: bring back "+want) {
			t.Errorf("%q does not end with %q", c.Trouble, want)
		}
	}
}

func TestManyTroublesOfATopicAreSummedUp(t *testing.T) {
	t.Parallel()
	var s cluster.Status
	for partition := range int32(5) {
		s.Partitions = append(s.Partitions, diagnosed(partition, 2, []int32{0}))
	}
	want := []string{
		s.Partitions[0].Trouble, s.Partitions[1].Trouble, s.Partitions[2].Trouble,
		"the partitions [3,4] of orders also lack a leader or in-sync replicas (unreadable records: 2)",
	}
	if got := s.Troubles(); !slices.Equal(got, want) {
		t.Errorf("the troubles are %q", got)
	}
}
