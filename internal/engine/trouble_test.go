package engine_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

func diagnosed(partition int32, minISR int, isr []int32, o engine.Outage) cluster.PartitionState {
	p := cluster.PartitionState{
		Topic: "orders", Partition: partition, Leader: 0, Replicas: []int32{0, 1, 2}, ISR: isr, MinISR: minISR,
		HighWatermark: 4, Logs: []cluster.ReplicaState{{Broker: 0, LogEnd: 5}},
	}
	engine.Diagnose(&p, o)
	return p
}

func TestTroubleNamesItsRepair(t *testing.T) {
	t.Parallel()
	leader, followers := []int32{0}, []int32{1, 2}
	down := engine.Outage{Down: followers}
	for want, p := range map[string]cluster.PartitionState{
		"1 record is unreadable: bring back broker 1, or":    diagnosed(0, 2, leader, down),
		": bring back the brokers 1 and 2, or":               diagnosed(0, 3, leader, down),
		"is refused: give the partition more replicas":       diagnosed(0, 4, []int32{0, 1, 2}, engine.Outage{}),
		"topics alter orders --set min.insync.replicas=1":    diagnosed(0, 2, leader, down),
		": bring back broker 2, or":                          diagnosed(0, 2, leader, engine.Outage{Down: followers, BadDisks: []int32{1}}),
		": heal all links, or":                               diagnosed(0, 2, leader, engine.Outage{Down: []int32{1}, BadLinks: [][]int32{{0, 2}}}),
		": repair the disk of broker 1, then bring back":     diagnosed(0, 2, leader, engine.Outage{Down: followers, BadDisks: followers}),
		": bring back the controller and broker 1":           diagnosed(0, 2, leader, engine.Outage{Down: followers, NoQuorum: true, Controllers: "the controller"}),
		": wait for its followers, or repair their disks an": diagnosed(0, 2, leader, engine.Outage{}),
	} {
		if !strings.Contains(p.Trouble, want) {
			t.Errorf("%q lacks %q", p.Trouble, want)
		}
	}
	if p := diagnosed(0, 2, []int32{0, 1}, down); p.Trouble != "" || p.Unreadable != 0 {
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
		"the brokers 0 and 2": {cluster.PartitionState{Leader: -1, Replicas: all, ELR: []int32{2, 0}}, engine.Outage{Down: all}},
		"broker 2" + unclean: {
			cluster.PartitionState{Leader: -1, Replicas: all, ELR: []int32{2}, LastKnownELR: []int32{0}}, engine.Outage{Down: []int32{1, 2}},
		},
		"the brokers 0, 1 and 2":                       {cluster.PartitionState{Leader: -1, Replicas: all}, engine.Outage{Down: all}},
		"broker 0; the partition has no other replica": {cluster.PartitionState{Leader: -1, Replicas: all[:1]}, engine.Outage{Down: all[:1]}},
		"broker 0": {cluster.PartitionState{Replicas: all, ISR: all[:1], HighWatermark: -1, Logs: running}, engine.Outage{Down: all[:1]}},
		"the controller": {
			cluster.PartitionState{Replicas: all, ISR: all, Logs: running}, engine.Outage{Down: all[:1], NoQuorum: true, Controllers: "the controller"},
		},
		"the controller and broker 0": {
			cluster.PartitionState{Replicas: all, ISR: all[:1], Logs: running}, engine.Outage{Down: all[:1], NoQuorum: true, Controllers: "the controller"},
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
		s.Partitions = append(s.Partitions, diagnosed(partition, 2, []int32{0}, engine.Outage{}))
	}
	want := []string{
		s.Partitions[0].Trouble, s.Partitions[1].Trouble, s.Partitions[2].Trouble,
		"the partitions [3,4] of orders also lack a leader or in-sync replicas (unreadable records: 2)",
	}
	if got := s.Troubles(); !slices.Equal(got, want) {
		t.Errorf("the troubles are %q", got)
	}
}
