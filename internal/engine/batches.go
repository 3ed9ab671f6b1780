package engine

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/server/cluster"
)

// listed limits how many pairs of a producer and a partition a report tells apart.
const listed = 1 << 16

// BatchCounter counts the batches that come to all brokers. Its zero value is ready, and its methods can
// be called from any goroutine.
type BatchCounter struct {
	mu         sync.Mutex // guards the following
	producers  map[producerKey]*cluster.ProducerBatches
	partitions map[partitionKey]*cluster.PartitionBatches
	unlisted   int64
}

type producerKey struct {
	clientID string
	id       int64
}

type partitionKey struct {
	producerKey
	topic     string
	partition int32
}

// Note counts the batches of one Produce request.
func (c *BatchCounter) Note(clientID string, arrived time.Time, batches []auditor.Append) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var counted *cluster.ProducerBatches // for this request
	for i := range batches {
		a := &batches[i]
		key := producerKey{clientID, a.Batch.ProducerID}
		part := c.partition(partitionKey{key, a.Topic, a.ID.Partition})
		if part == nil {
			c.unlisted++
			continue
		}
		noteBatch(part, a, arrived)
		p := c.producers[key]
		count(&p.Counts, a)
		if p != counted {
			counted = p
			p.Requests++
			if p.First.IsZero() {
				p.First = arrived
			}
			p.Last = later(p.Last, arrived)
		}
	}
}

// partition finds what a producer has sent to a partition, or adds it; it is nil when the
// report is full. Called with mu.
func (c *BatchCounter) partition(key partitionKey) *cluster.PartitionBatches {
	if part := c.partitions[key]; part != nil {
		return part
	}
	if len(c.partitions) >= listed {
		return nil
	}
	if c.partitions == nil {
		c.producers, c.partitions = map[producerKey]*cluster.ProducerBatches{}, map[partitionKey]*cluster.PartitionBatches{}
	}
	if c.producers[key.producerKey] == nil {
		c.producers[key.producerKey] = &cluster.ProducerBatches{ClientID: key.clientID, ProducerID: key.id}
	}
	part := &cluster.PartitionBatches{Topic: key.topic, Partition: key.partition}
	c.partitions[key] = part
	return part
}

func noteBatch(p *cluster.PartitionBatches, a *auditor.Append, arrived time.Time) {
	if p.Batches == 0 {
		p.First = arrived
	} else if between := arrived.Sub(p.Last); between >= 0 && (p.Batches == 1 || between < p.ShortestBetween) {
		p.ShortestBetween = between
	}
	p.Last = later(p.Last, arrived)
	count(&p.Counts, a)
}

// count adds one batch.
func count(c *cluster.Counts, a *auditor.Append) {
	records, bytes := int64(a.Batch.NumRecords), int64(len(a.Batch.Raw))
	if c.Batches == 0 {
		c.SmallestRecords = records
		c.Codecs = map[string]int64{}
	}
	c.Batches++
	c.Records += records
	c.Bytes += bytes
	c.SmallestRecords = min(c.SmallestRecords, records)
	c.LargestRecords = max(c.LargestRecords, records)
	c.LargestBytes = max(c.LargestBytes, bytes)
	c.Codecs[a.Batch.Codec().Name()]++
	switch {
	case a.Refused:
		c.Refused++
	case a.Duplicate:
		c.Duplicates++
	}
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// Report returns what was counted.
func (c *BatchCounter) Report() cluster.BatchReport {
	c.mu.Lock()
	defer c.mu.Unlock()
	parts := map[producerKey][]cluster.PartitionBatches{}
	for key, part := range c.partitions {
		copied := *part
		copied.Codecs = maps.Clone(part.Codecs)
		parts[key.producerKey] = append(parts[key.producerKey], copied)
	}
	r := cluster.BatchReport{Producers: []cluster.ProducerBatches{}, Unlisted: c.unlisted}
	for key, p := range c.producers {
		out := *p
		out.Codecs = maps.Clone(p.Codecs)
		out.Partitions = parts[key]
		slices.SortFunc(out.Partitions, func(a, b cluster.PartitionBatches) int {
			return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
		})
		r.Producers = append(r.Producers, out)
	}
	slices.SortFunc(r.Producers, func(a, b cluster.ProducerBatches) int {
		return cmp.Or(cmp.Compare(a.ClientID, b.ClientID), cmp.Compare(a.ProducerID, b.ProducerID))
	})
	return r
}

// Reset forgets what was counted.
func (c *BatchCounter) Reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.producers, c.partitions, c.unlisted = nil, nil, 0
}
