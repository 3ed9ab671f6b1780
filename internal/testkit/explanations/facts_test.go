package explanations

import (
	"slices"
	"sync"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
)

// facts are what the test knows without the audit.
type facts struct {
	faults  []*fault
	records map[string]*record
	// forced are the calls that have forced an election.
	forced []span

	mu     sync.Mutex // guards states while the history is played
	states []state
}

// span includes both of its ends. It has not ended while until is zero.
type span struct{ from, until time.Time }

func moment(t time.Time) span { return span{t, t} }

func (s span) overlaps(other span) bool {
	endsBefore := func(a, b span) bool { return !a.until.IsZero() && a.until.Before(b.from) }
	return !endsBefore(s, other) && !endsBefore(other, s)
}

// The faults between brokers. Those of nodes are with the step stop.
const (
	isolated = "isolated"
	linkCut  = "cut"
	held     = "held"
)

type fault struct {
	span
	how     string
	brokers []int32
}

func (f *fault) isOfNode(broker int32) bool { return f.brokersAre(broker) && f.how != isolated }

func (f *fault) endsProcess(broker int32) bool { return f.isOfNode(broker) && f.how != hung }

func (f *fault) brokersAre(brokers ...int32) bool { return slices.Equal(f.brokers, brokers) }

func (f *facts) beginFault(how string, brokers ...int32) {
	f.faults = append(f.faults, &fault{span{from: time.Now()}, how, brokers})
}

func (f *facts) endFaults(which func(*fault) bool) {
	for _, fault := range f.faults {
		if fault.until.IsZero() && which(fault) {
			fault.until = time.Now()
		}
	}
}

type record struct {
	value  string
	broker int32
	// request lasts from the send until the client has its response, or gives up.
	request           span
	countsAsDelivered bool
	// copies has the times in which each broker's log was seen to have the record.
	copies map[int32][]span
}

func (r *record) isOn(broker int32, during span) bool {
	return slices.ContainsFunc(r.copies[broker], during.overlaps)
}

// look notes the records of each broker that runs. In the moment before, everything happens that needs no time. The moment
// after it gives the next step a time of its own.
func (h *history) look() {
	time.Sleep(ms)
	for _, node := range h.brokers {
		stored, err := node.Records(topic, 0)
		if err != nil { // It is down, or has no replica.
			continue
		}
		for _, r := range h.records {
			copies := r.copies[node.ID()]
			wasHeld := len(copies) > 0 && copies[len(copies)-1].until.IsZero()
			switch isHeld := slices.Contains(minikafka.Strings(stored), r.value); {
			case isHeld && !wasHeld:
				r.copies[node.ID()] = append(copies, span{from: time.Now()})
			case wasHeld && !isHeld:
				copies[len(copies)-1].until = time.Now()
			}
		}
	}
	time.Sleep(ms)
}

// state is the controller's metadata of the partition for some time.
type state struct {
	span
	cluster.PartitionState
	// followsGap is set if the test has missed a state that lasted no time.
	followsGap bool
}

// noteMetadata is called after each change of the cluster. It reports whether the cluster has answered.
func (h *history) noteMetadata() bool {
	p, err := h.cluster.Partition(topic, 0)
	if err != nil {
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	next := state{span: span{from: time.Now()}, PartitionState: p}
	if n := len(h.states); n == 0 {
		next.from = time.Time{}
	} else if last := &h.states[n-1]; p.PartitionEpoch > last.PartitionEpoch {
		last.until = next.from
		next.followsGap = p.PartitionEpoch > last.PartitionEpoch+1
	} else {
		return true
	}
	h.states = append(h.states, next)
	return true
}

// hasGapAt reports whether the metadata had a state at some moment that the test does not know.
func (f *facts) hasGapAt(t time.Time) bool {
	return slices.ContainsFunc(f.states, func(s state) bool { return s.followsGap && s.from.Equal(t) })
}

// wasISR reports whether some brokers were the ISR. When the last one leaves, Kafka either empties the ISR or keeps it, by its
// version, so both count.
func (f *facts) wasISR(brokers []int32, during span) bool {
	var last []int32
	for _, s := range f.states {
		isr := slices.Sorted(slices.Values(s.ISR))
		if len(isr) > 0 {
			last = isr
		}
		if s.overlaps(during) && (slices.Equal(isr, brokers) || slices.Equal(last, brokers)) {
			return true
		}
	}
	return f.hasGapAt(during.until)
}

// reign is the time for which the controller has appointed a leader.
type reign struct {
	span
	broker int32
	// wasInSync is set if the broker came from the ISR or the ELR.
	wasInSync bool
}

func (f *facts) reigns() (all []reign) {
	for i, s := range f.states {
		before := f.states[max(i-1, 0)]
		switch {
		case s.Leader < 0:
		case i > 0 && before.LeaderEpoch == s.LeaderEpoch:
			all[len(all)-1].until = s.until
		default:
			all = append(all, reign{s.span, s.Leader, slices.Contains(slices.Concat(before.ISR, before.ELR), s.Leader)})
		}
	}
	return all
}

// hasEnded reports whether a fault has ended a reign: it was in force at its end, or it has ended the leader's process
// first, and before some time.
func (f *facts) hasEnded(fault *fault, r reign, before time.Time) bool {
	if !fault.isOfNode(r.broker) || fault.from.After(before) {
		return false
	}
	if !r.until.IsZero() && fault.overlaps(moment(r.until)) {
		return true
	}
	for _, first := range f.faults {
		if first.endsProcess(r.broker) && !first.from.Before(r.from) {
			return first == fault
		}
	}
	return false
}
