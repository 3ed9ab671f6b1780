package auditor

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/base/immutable"
	"github.com/minikafka/minikafka/log"
)

// logEnds says where the partitions end. It knows which ends may have moved, so a test of a large suite looks only at those.
type logEnds struct {
	// The ledger's mu guards these two. noted has a position for each partition, and is outdated unless the ledger has this version.
	noted   immutable.Map
	version int64

	mu    sync.Mutex // guards moved; logs take it too
	moved map[log.PartitionID]bool
}

// setMoved records whether the noted end of a partition may be wrong.
func (e *logEnds) setMoved(id log.PartitionID, hasMoved bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if hasMoved {
		e.moved[id] = true
	} else {
		delete(e.moved, id)
	}
}

// FromNow returns a function that lets an expectation ignore the records that are stored by now. replica returns a
// broker's log, or nil; only the log shows records that got no response. It is for minikafka's own packages.
func (l *Ledger) FromNow(replica func(broker int32, topic string, partition int32) *log.Partition) func(Expectation) Expectation {
	if l == nil {
		return nil
	}
	start := expectationStart{at: time.Now()}
	for _, id := range l.movedEnds() {
		l.noteEnd(id, replica)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	start.ends = l.ends.noted
	return func(x Expectation) Expectation {
		x.start = start
		return x
	}
}

// movedEnds returns the partitions whose noted ends may be wrong.
func (l *Ledger) movedEnds() []log.PartitionID {
	l.mu.Lock()
	defer l.mu.Unlock()
	if version := l.version(); l.ends.version != version {
		l.ends.version = version
		for id := range l.partitions {
			l.ends.setMoved(id, true)
		}
	}
	l.ends.mu.Lock()
	defer l.ends.mu.Unlock()
	ids := slices.Collect(maps.Keys(l.ends.moved))
	l.ends.moved = maps.Collect(maps.All(l.ends.moved)) // A map that was large once stays slow.
	return ids
}

// noteEnd notes where a partition ends, and watches its leader's log. Without a log, the ledger's own knowledge counts.
func (l *Ledger) noteEnd(id log.PartitionID, replica func(broker int32, topic string, partition int32) *log.Partition) {
	l.mu.Lock()
	defer l.mu.Unlock()
	p := l.partitions[id]
	if p == nil {
		l.ends.setMoved(id, false)
		return
	}
	leader, version := p.leader, l.version()+p.changes
	var found *log.Partition
	if l.topics[p.topic] == id.Topic { // Otherwise its name belongs to a newer topic.
		l.mu.Unlock()
		found = replica(leader.Broker, leader.Topic, leader.ID.Partition) // It takes locks of the broker.
		l.mu.Lock()
	}
	end := position{leader.Epoch, p.end}
	l.ends.setMoved(id, found == nil || version != l.version()+p.changes)
	if found != nil {
		end.offset = found.WatchEnd(func() { l.ends.setMoved(id, true) })
	}
	if end != p.notedEnd {
		p.notedEnd = end
		l.ends.noted = l.ends.noted.With(endKey(id), end)
	}
}
