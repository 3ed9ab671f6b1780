package explore

import (
	"maps"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
)

// pollsApart is the least time between two requests for an end offset that are no part of one start.
const pollsApart = time.Second

// latestTimestamp asks for the end of a partition in ListOffsets.
const latestTimestamp = -1

// polls follows an instance that asks for the end of a partition, and fetches only when that has moved, as Spark does.
// When it has asked again without fetching, it has its position there.
type polls struct {
	mu    sync.Mutex
	first map[accident.Target]time.Time
	ends  offsets
}

// add notes a response, and returns the partitions in which it gives the instance its position.
func (p *polls) add(q *kmsg.ListOffsetsRequest, response *kmsg.ListOffsetsResponse, fetched offsets) (ready []accident.Target) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.first == nil {
		p.first = map[accident.Target]time.Time{}
		p.ends = offsets{}
	}
	for at, end := range endsIn(q, response) {
		_, hasFetched := fetched[at]
		_, hasPolled := p.ends[at]
		switch {
		case hasFetched || hasPolled:
		case p.first[at].IsZero():
			p.first[at] = time.Now()
		case time.Since(p.first[at]) >= pollsApart:
			p.ends[at] = end
			ready = append(ready, at)
		}
	}
	return ready
}

// endsIn returns the end offsets that a request has asked for.
func endsIn(q *kmsg.ListOffsetsRequest, response *kmsg.ListOffsetsResponse) offsets {
	asked := map[accident.Target]bool{}
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			asked[accident.Target{Topic: t.Topic, Partition: p.Partition}] = p.Timestamp == latestTimestamp
		}
	}
	ends := offsets{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			at := accident.Target{Topic: t.Topic, Partition: p.Partition}
			if asked[at] && p.ErrorCode == 0 {
				ends[at] = p.Offset
			}
		}
	}
	return ends
}

// positions returns the fetch positions, and the ends of the partitions that the instance has only polled.
func (p *polls) positions(fetched offsets) offsets {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := offsets{}
	maps.Copy(all, p.ends)
	maps.Copy(all, fetched)
	return all
}

func (p *polls) restart() {
	p.mu.Lock()
	defer p.mu.Unlock()
	clear(p.first)
	clear(p.ends)
}
