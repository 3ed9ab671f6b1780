package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/faults"
)

// Status is the whole cluster at a glance. Its String is a table.
type Status struct {
	ClusterID   string             `json:"cluster_id"`
	Controllers []ControllerStatus `json:"controllers"`
	Brokers     []BrokerStatus     `json:"brokers"`
	// Cut are the cut links between running nodes.
	Cut []CutLink `json:"cut,omitempty"`
	// Slow are the links that delay or lose messages.
	Slow []SlowLink `json:"slow,omitempty"`
	// Faults are the faults of requests that may still apply.
	Faults     []faults.Status  `json:"faults,omitempty"`
	Partitions []PartitionState `json:"partitions"`
}

// ControllerStatus is one controller.
type ControllerStatus struct {
	ID     int32 `json:"id"`
	State  State `json:"state"`
	Active bool  `json:"active"`
}

// BrokerStatus is one broker.
type BrokerStatus struct {
	ID   int32  `json:"id"`
	Addr string `json:"addr"`
	// Listen is the address on which the broker listens, if it advertises another one as Addr.
	Listen string `json:"listen,omitempty"`
	Rack   string `json:"rack,omitempty"`
	State  State  `json:"state"`
	// Registered reports whether the controller knows the broker, Fenced whether it keeps
	// the broker from serving clients.
	Registered bool  `json:"registered"`
	Fenced     bool  `json:"fenced"`
	Epoch      int64 `json:"epoch"`
	// Disk is what is wrong with the disk; nil for a good disk.
	Disk *Disk `json:"disk,omitempty"`
}

func (b BrokerStatus) addresses() string {
	if b.Listen == "" {
		return b.Addr
	}
	return b.Addr + ", listens on " + b.Listen
}

// CutLink is a link that is cut in one direction.
type CutLink struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// SlowLink is a link that delays or loses messages in one direction.
type SlowLink struct {
	From string `json:"from"`
	To   string `json:"to"`
	// Delay is added to every message, and a random time of up to Jitter.
	Delay  time.Duration `json:"delay_ns,omitempty"`
	Jitter time.Duration `json:"jitter_ns,omitempty"`
	// Loss is the share of packets that are lost.
	Loss float64 `json:"loss,omitempty"`
}

func (l SlowLink) String() string {
	text := fmt.Sprintf("from %s to %s", l.From, l.To)
	if l.Delay > 0 || l.Jitter > 0 {
		text += fmt.Sprintf(" %v longer", l.Delay)
	}
	if l.Jitter > 0 {
		text += fmt.Sprintf(" and up to %v on top", l.Jitter)
	}
	if l.Loss > 0 {
		text += fmt.Sprintf(", %g of packets lost", l.Loss)
	}
	return text
}

// String is the status as a table.
func (s Status) String() string {
	var out strings.Builder
	s.writeNodes(&out)
	for _, b := range s.Brokers {
		if b.Disk != nil {
			line(&out, "disk of broker %d: %v", b.ID, b.Disk)
		}
	}
	for _, l := range s.Cut {
		line(&out, "no link from %s to %s", l.From, l.To)
	}
	for _, l := range s.Slow {
		line(&out, "slow link %v", l)
	}
	for _, f := range s.Faults {
		line(&out, "fault %v", f)
	}
	if len(s.Partitions) > 0 {
		s.writePartitions(&out)
	}
	for _, trouble := range s.Troubles() {
		line(&out, "%s", trouble)
	}
	return out.String()
}

func (s Status) writeNodes(out *strings.Builder) {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for _, c := range s.Controllers {
		role := string(c.State)
		if c.Active {
			role += ", active"
		}
		line(w, "controller %d\t%s", c.ID, role)
	}
	for _, b := range s.Brokers {
		state := string(b.State)
		if b.State == Running && b.Fenced {
			state += ", fenced"
		} else if b.State == Running && !b.Registered {
			state += ", not registered"
		}
		rack := ""
		if b.Rack != "" {
			rack = "rack " + b.Rack
		}
		line(w, "broker %d\t%s\t%s\t%s", b.ID, state, b.addresses(), rack)
	}
	_ = w.Flush() // a strings.Builder takes all
}

// explainedPartitions limits the partitions of one topic that get a line of their own in [Status.Troubles].
const explainedPartitions = 3

// Troubles returns the Trouble of each partition that has one. If a topic has many, one line sums up its further ones.
func (s Status) Troubles() (lines []string) {
	troubled := map[string][]PartitionState{}
	for _, p := range s.Partitions {
		if p.Trouble != "" {
			troubled[p.Topic] = append(troubled[p.Topic], p)
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(troubled)) {
		var further []int32
		var unreadable int64
		for i, p := range troubled[topic] {
			if i < explainedPartitions {
				lines = append(lines, p.Trouble)
				continue
			}
			further = append(further, p.Partition)
			unreadable += p.Unreadable
		}
		if len(further) == 0 {
			continue
		}
		text := fmt.Sprintf("the partitions %s of %s also lack a leader or in-sync replicas", ids(further), topic)
		if unreadable > 0 {
			text += fmt.Sprintf(" (unreadable records: %d)", unreadable)
		}
		lines = append(lines, text)
	}
	return lines
}

// describedPartitions limits the partitions in an error.
const describedPartitions = 20

// Brief is [Status.String] for an error. Of many partitions it shows those in most trouble, and counts the others.
func (s Status) Brief() string {
	busy := slices.DeleteFunc(slices.Clone(s.Partitions), PartitionState.idle)
	if len(busy) <= describedPartitions {
		return s.String()
	}
	s.Partitions = slices.Clone(s.Partitions)
	slices.SortStableFunc(s.Partitions, func(a, b PartitionState) int { return cmp.Compare(a.health(), b.health()) })
	rest := s.Partitions[describedPartitions:]
	s.Partitions = s.Partitions[:describedPartitions]
	counts := map[health]int{}
	for _, p := range rest {
		counts[p.health()]++
	}
	return s.String() + fmt.Sprintf("and %d more partitions, of which %d have no leader and %d are under-replicated\n",
		len(rest), counts[lacksLeader], counts[lacksReplicas])
}

// health orders partitions by how much they may explain of an error.
type health int

const (
	lacksLeader health = iota
	lacksReplicas
	inSync
	inSyncAndIdle
)

func (p PartitionState) health() health {
	switch {
	case p.Leader < 0:
		return lacksLeader
	case len(p.ISR) < len(p.Replicas):
		return lacksReplicas
	case p.idle():
		return inSyncAndIdle
	}
	return inSync
}

func (s Status) writePartitions(out *strings.Builder) {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	line(w, "PARTITION\tLEADER\tEPOCH\tISR\tMIN ISR\tELR\tLOG START\tHW\tLOG ENDS")
	idle := map[string]int{}
	underReplicated := map[string]int{}
	for _, p := range s.Partitions {
		if p.idle() {
			idle[p.Topic]++
			if len(p.ISR) < len(p.Replicas) {
				underReplicated[p.Topic]++
			}
			continue
		}
		leader := "none"
		if p.Leader >= 0 {
			leader = fmt.Sprint(p.Leader)
		}
		ends := lists.Map(p.Logs, func(l ReplicaState) string { return fmt.Sprintf("%d:%s", l.Broker, offset(l.LogEnd)) })
		minISR := "-"
		if p.MinISR > 0 {
			minISR = fmt.Sprint(p.MinISR)
		}
		held := ""
		if p.Held {
			held = "  held"
		}
		line(w, "%s/%d\t%s\t%d\t%s\t%s\t%s\t%s\t%s\t%s%s", p.Topic, p.Partition, leader, p.LeaderEpoch,
			ids(p.ISR), minISR, ids(p.ELR), offset(p.LogStart), offset(p.HighWatermark), strings.Join(ends, " "), held)
	}
	_ = w.Flush() // a strings.Builder takes all
	for _, topic := range slices.Sorted(maps.Keys(idle)) {
		state := "all in sync and empty"
		if underReplicated[topic] > 0 {
			state = fmt.Sprintf("all empty, %d of them under-replicated", underReplicated[topic])
		}
		line(out, "%s has %d more partitions, %s", topic, idle[topic], state)
	}
}

// idle reports whether a partition of an internal topic has a leader and is empty, as most
// of their 50 partitions are.
func (p PartitionState) idle() bool {
	if !strings.HasPrefix(p.Topic, "__") || p.Leader < 0 || p.Held {
		return false
	}
	return !slices.ContainsFunc(p.Logs, func(l ReplicaState) bool { return l.LogEnd > 0 })
}

func line(w interface{ Write([]byte) (int, error) }, format string, args ...any) {
	text := strings.TrimRight(fmt.Sprintf(format, args...), "\t ")
	_, _ = fmt.Fprintln(w, text) // a strings.Builder takes all
}

// ids writes a list in brackets, so that a single id does not look like a count.
func ids(list []int32) string {
	text := lists.Map(list, func(id int32) string { return fmt.Sprint(id) })
	return "[" + strings.Join(text, ",") + "]"
}

func offset(n int64) string {
	if n < 0 {
		return "-"
	}
	return fmt.Sprint(n)
}
