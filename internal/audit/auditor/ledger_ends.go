package auditor

import (
	"time"

	"github.com/minikafka/minikafka/log"
)

// FromNow returns a function that lets an expectation ignore the records that are stored by now. replica returns a
// broker's log, or nil; only the log shows records that got no response. It is for minikafka's own packages.
func (l *Ledger) FromNow(replica func(broker int32, topic string, partition int32) *log.Partition) func(Expectation) Expectation {
	if l == nil {
		return nil
	}
	start := expectationStart{at: time.Now()}
	for _, id := range l.noteKnownEnds() {
		l.findLog(id, replica)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	start.ends = l.ends
	return func(x Expectation) Expectation {
		x.start = start
		return x
	}
}

// noteKnownEnds notes the ends of untouched partitions, which still have the log that was found before. That saves each test
// of a large suite thousands of lookups. It returns the other partitions.
func (l *Ledger) noteKnownEnds() (others []log.PartitionID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	version := l.version()
	for id, p := range l.partitions {
		if p.leaderLog != nil && p.leaderLogAt == version+p.changes {
			l.noteEnd(p, p.leader.Epoch, p.leaderLog)
		} else {
			others = append(others, id)
		}
	}
	return others
}

// findLog remembers the log of a partition's leader, and notes its end.
func (l *Ledger) findLog(id log.PartitionID, replica func(broker int32, topic string, partition int32) *log.Partition) {
	l.mu.Lock()
	defer l.mu.Unlock()
	p := l.partitions[id]
	if p == nil {
		return
	}
	leader, version := p.leader, l.version()+p.changes
	var found *log.Partition
	if l.topics[p.topic] == id.Topic { // Otherwise its name belongs to a newer topic.
		l.mu.Unlock()
		found = replica(leader.Broker, leader.Topic, leader.ID.Partition) // It takes locks of the broker.
		l.mu.Lock()
	}
	p.leaderLog = found
	p.leaderLogAt = version
	l.noteEnd(p, leader.Epoch, found)
}

// noteEnd notes where a partition ends. Without a log, the ledger's own knowledge counts. The caller holds mu.
func (l *Ledger) noteEnd(p *partitionLedger, epoch int32, leaderLog *log.Partition) {
	end := position{epoch, p.end}
	if leaderLog != nil {
		end.offset = leaderLog.LogEndOffset()
	}
	if end != p.notedEnd {
		p.notedEnd = end
		l.ends = l.ends.With(endKey(p.id), end)
	}
}
