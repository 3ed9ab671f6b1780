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
	known := l.knownEnds()
	start.ends = make(map[log.PartitionID]position, len(known))
	for _, end := range known {
		if end.log == nil {
			end = l.findLog(end, replica)
		}
		if end.log != nil {
			end.offset = end.log.LogEndOffset()
		}
		start.ends[end.id] = end.position
	}
	return func(x Expectation) Expectation {
		x.start = start
		return x
	}
}

// knownEnd is where a partition ends, as far as the ledger knows.
type knownEnd struct {
	position
	id  log.PartitionID
	log *log.Partition // of its leader, or nil
}

// knownEnds returns those of all partitions. An untouched one still has the log that was found before. That saves each test
// of a large suite thousands of lookups.
func (l *Ledger) knownEnds() []knownEnd {
	l.mu.Lock()
	defer l.mu.Unlock()
	version := l.version()
	ends := make([]knownEnd, 0, len(l.partitions))
	for id, p := range l.partitions {
		if p.leaderLogAt != version+p.changes {
			p.leaderLog = nil
		}
		ends = append(ends, knownEnd{position{p.leader.Epoch, p.end}, id, p.leaderLog})
	}
	return ends
}

// findLog adds the log of a partition's leader to its end, and remembers that log.
func (l *Ledger) findLog(end knownEnd, replica func(broker int32, topic string, partition int32) *log.Partition) knownEnd {
	l.mu.Lock()
	p := l.partitions[end.id]
	if p == nil || l.topics[p.topic] != end.id.Topic {
		l.mu.Unlock()
		return end // Its name may belong to a newer topic.
	}
	leader := p.leader
	version := l.version() + p.changes
	end.position = position{leader.Epoch, p.end}
	l.mu.Unlock()

	end.log = replica(leader.Broker, leader.Topic, leader.ID.Partition) // It takes locks of the broker.

	l.mu.Lock()
	defer l.mu.Unlock()
	p.leaderLog = end.log
	p.leaderLogAt = version
	return end
}
