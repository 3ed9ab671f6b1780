package engine_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

func diagnosed(partition, leader int32, minISR int, isr, elr []int32) cluster.PartitionState {
	p := cluster.PartitionState{
		Topic: "orders", Partition: partition, Leader: leader, Replicas: []int32{0, 1, 2}, ISR: isr, ELR: elr, MinISR: minISR,
		HighWatermark: 4, Logs: []cluster.ReplicaState{{Broker: 0, LogEnd: 5}},
	}
	engine.Diagnose(&p)
	return p
}

func TestTroubleNamesItsRepair(t *testing.T) {
	t.Parallel()
	for want, p := range map[string]cluster.PartitionState{
		"1 record is unreadable: bring broker 1 or 2 back":           diagnosed(0, 0, 2, []int32{0}, nil),
		"bring the brokers 1 and 2 back":                             diagnosed(0, 0, 3, []int32{0}, nil),
		"0 records are unreadable: give the partition more replicas": diagnosed(0, 0, 4, []int32{0, 1, 2}, nil),
		"neither written nor read: bring back broker 0 or 2,":        diagnosed(0, -1, 2, nil, []int32{2, 0}),
		"bring back the brokers 0, 1 and 2,":                         diagnosed(0, -1, 2, nil, nil),
	} {
		if !strings.Contains(p.Trouble, want) {
			t.Errorf("%q lacks %q", p.Trouble, want)
		}
	}
	if p := diagnosed(0, 0, 2, []int32{0, 1}, nil); p.Trouble != "" || p.Unreadable != 0 {
		t.Errorf("a partition at its minimum has trouble: %+v", p)
	}
}

func TestManyTroublesOfATopicAreSummedUp(t *testing.T) {
	t.Parallel()
	var s cluster.Status
	for partition := range int32(5) {
		s.Partitions = append(s.Partitions, diagnosed(partition, 0, 2, []int32{0}, nil))
	}
	want := []string{
		s.Partitions[0].Trouble, s.Partitions[1].Trouble, s.Partitions[2].Trouble,
		"the partitions [3,4] of orders also lack a leader or in-sync replicas (unreadable records: 2)",
	}
	if got := s.Troubles(); !slices.Equal(got, want) {
		t.Errorf("the troubles are %q", got)
	}
}
