package console

import (
	"context"
	"encoding/json"
	"hash/crc32"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	// The picture is sampled: to be woken by each change would slow a busy cluster. A sample of Apache Kafka
	// takes requests.
	sampleOwn, sampleKafka = 40 * time.Millisecond, 150 * time.Millisecond

	pictureRows = 8
	cellBytes   = 80
)

// place is the partition that a page shows.
type place struct {
	Topic     string
	Partition int32
}

// cursor says which picture a page has.
type cursor struct {
	Seq int64  `json:"seq"` // of the last event
	Sum uint32 `json:"sum"` // of the sample
}

type pictureQuery struct {
	place
	cursor
}

// sample is the state that is cheap to get, however many partitions there are.
type sample struct {
	Nodes     *cluster.Status         `json:"nodes"` // nil for Apache Kafka
	Topics    int                     `json:"topics"`
	Partition *cluster.PartitionState `json:"partition"` // nil if it is unknown
	TopicID   string                  `json:"topic_id"`  // "" if it is unknown
	Accidents []accident.Status       `json:"accidents"`
	Chaos     bool                    `json:"chaos"`
}

type picture struct {
	sample
	cursor
	// Events are those of nodes and of the partition. Eventful is set if any partition has had one.
	// Acknowledgements and aborts do not count, because they are routine.
	Events   []audit.Event `json:"events"`
	Eventful bool          `json:"eventful"`
	// Cells are the records of the last offsets, by running broker.
	Cells map[int32][]cell `json:"cells"`
}

// cell is the beginning of a record, or a transaction's marker.
type cell struct {
	Offset int64  `json:"offset"`
	Epoch  int32  `json:"epoch"`
	Value  []byte `json:"value"`
	Marker bool   `json:"marker"`
}

// picture waits until there is something new to draw.
func (v views) picture(ctx context.Context, q pictureQuery) (picture, error) {
	p := picture{cursor: q.cursor, Events: []audit.Event{}, Cells: map[int32][]cell{}}
	for {
		p.addEvents(v.stage.Ledger, q.place)
		p.sample = sample{Partition: q.state(v.cluster), Accidents: accidents(v.cluster), Chaos: v.executor.RunsChaos()}
		if p.Partition != nil {
			p.TopicID = v.topicID(ctx, *p.Partition)
		}
		pause := sampleKafka
		if v.stage.Can(engine.SeeInside) {
			p.Nodes = v.stage.NodeStatus()
			p.Topics = len(v.cluster.Topics())
			pause = sampleOwn
		}
		encoded, err := json.Marshal(p.sample)
		p.Sum = crc32.ChecksumIEEE(encoded)
		if p.Sum != q.Sum || p.Eventful || len(p.Events) > 0 {
			p.addCells(v.stage)
			return p, err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return p, ctx.Err()
		}
	}
}

func (at place) state(c cluster.Cluster) *cluster.PartitionState {
	if at.Topic != "" {
		if s, err := c.Partition(at.Topic, at.Partition); err == nil {
			return &s
		}
	}
	return nil
}

func accidents(c cluster.Cluster) []accident.Status {
	all := []accident.Status{}
	for _, h := range accident.All(c) {
		all = append(all, h.Status())
	}
	return all
}

func (p *picture) addEvents(ledger *auditor.Ledger, at place) {
	events, _ := ledger.EventsSince(p.Seq)
	for _, e := range events {
		p.Seq = e.Seq
		if e.Kind == audit.Acknowledged {
			continue
		}
		p.Eventful = p.Eventful || e.Kind != audit.Aborted
		if e.Topic == "" || at == (place{e.Topic, e.Partition}) {
			p.Events = append(p.Events, e)
		}
	}
}

func (p *picture) addCells(stage *engine.Stage) {
	if p.Partition == nil {
		return
	}
	for _, l := range p.Partition.Logs {
		from := max(l.LogEnd-pictureRows, l.LogStart)
		if stage.Can(engine.SeeInside) && from < l.LogEnd {
			p.Cells[l.Broker] = cells(stage.Peek(l.Broker, p.Partition.Topic, p.Partition.Partition), from, l.LogEnd)
		}
	}
}

type replicaQuery struct {
	place
	Broker int32
}

// stoppedLog is the end of a log in the file of a stopped broker.
type stoppedLog struct {
	LogStart int64  `json:"log_start"`
	LogEnd   int64  `json:"log_end"`
	Cells    []cell `json:"cells"`
}

// stopped reads a replica of a stopped broker. That opens its file, so the page asks only once for each stop.
func (v views) stopped(ctx context.Context, q replicaQuery) (s stoppedLog, err error) {
	err = v.stage.PeekStopped(ctx, q.Broker, q.Topic, q.Partition, func(l *log.Partition) {
		s.LogStart = l.LogStartOffset()
		s.LogEnd = l.LogEndOffset()
		s.Cells = cells(l, max(s.LogStart, s.LogEnd-pictureRows), s.LogEnd)
	})
	return s, err
}

// cells returns nil if the log cannot be read. The page then shows offsets only.
func cells(l *log.Partition, from, to int64) (all []cell) {
	if l == nil {
		return nil
	}
	for b, err := range l.Batches(from, to) {
		var records []cluster.Record
		if err == nil {
			records, err = engine.Decode(b, 0, from)
		}
		if err != nil {
			return nil
		}
		for _, r := range records {
			all = append(all, cell{r.Offset, b.LeaderEpoch, head(r.Value, cellBytes), b.Control()})
		}
	}
	return all
}

// head copies up to n elements, so that the rest can be freed.
func head[T any](all []T, n int) []T { return slices.Clone(all[:min(n, len(all))]) }
