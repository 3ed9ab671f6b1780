package engine

import (
	"fmt"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/english"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/cluster"
)

// Diagnose sets the fields Unreadable and Trouble of a partition from its other fields.
func Diagnose(p *cluster.PartitionState) {
	switch {
	case p.Leader < 0:
		p.Trouble = fmt.Sprintf("%s/%d has no leader, so it can be neither written nor read: %s, or elect an unclean leader, which may lose records",
			p.Topic, p.Partition, repairOfLeader(p))
	case len(p.ISR) < p.MinISR:
		if len(p.ISR) < len(p.Replicas) && p.HighWatermark >= 0 {
			p.Unreadable = max(0, p.Log(p.Leader).LogEnd-p.HighWatermark)
		}
		p.Trouble = fmt.Sprintf("%s/%d has %d of the %d in-sync replicas that min.insync.replicas requires, so acks=all is refused%s: %s, or lower min.insync.replicas",
			p.Topic, p.Partition, len(p.ISR), p.MinISR, unreadable(p), repairOfISR(p))
	}
}

func unreadable(p *cluster.PartitionState) string {
	switch {
	case p.HighWatermark < 0: // The leader does not respond.
		return ""
	case p.Unreadable == 1:
		return ", and 1 record is unreadable"
	}
	return fmt.Sprintf(", and %d records are unreadable", p.Unreadable)
}

func repairOfLeader(p *cluster.PartitionState) string {
	if electable := slices.Concat(p.ISR, p.ELR); len(electable) > 0 {
		return "bring back " + someBrokers(1, electable)
	}
	return "bring back " + someBrokers(len(p.Replicas), p.Replicas)
}

func repairOfISR(p *cluster.PartitionState) string {
	if p.MinISR > len(p.Replicas) {
		return "give the partition more replicas"
	}
	missing := slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return slices.Contains(p.ISR, id) })
	return "bring " + someBrokers(p.MinISR-len(p.ISR), missing) + " back into the ISR"
}

// someBrokers describes a choice of n brokers.
func someBrokers(n int, ids []int32) string {
	names := lists.Map(slices.Sorted(slices.Values(ids)), func(id int32) string { return fmt.Sprint(id) })
	switch n {
	case 1:
		return "broker " + strings.Join(names, " or ")
	case len(ids):
		return "the brokers " + english.Enumerate(names)
	}
	return fmt.Sprintf("%d of the brokers %s", n, english.Enumerate(names))
}
