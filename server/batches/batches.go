// Package batches is the part of minikafka's implementation that counts the batches that producers send.
package batches

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/minikafka/minikafka/internal/base/escape"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// Report says how batches have come from producers, to all brokers since the cluster or the
// proxy started or was told to forget them: what linger.ms, batch.size and compression.type do.
// Its String is a table.
type Report struct {
	// Producers are sorted by client id and producer id.
	Producers []Producer `json:"producers"`
	// Unlisted counts batches that came when the report was full: it holds 65,536
	// pairs of a producer and a partition.
	Unlisted int64 `json:"unlisted,omitempty"`
}

// Counts are batches and what is in them, as they were sent.
type Counts struct {
	Batches int64 `json:"batches"`
	Records int64 `json:"records"`
	Bytes   int64 `json:"bytes"`
	// LargestRecords and LargestBytes are those of one batch each, SmallestRecords
	// those of the batch with the fewest.
	LargestRecords  int64 `json:"largest_records"`
	LargestBytes    int64 `json:"largest_bytes"`
	SmallestRecords int64 `json:"smallest_records"`
	// Refused batches were answered with an error; Duplicates of an idempotent
	// producer had been stored before. Both are counted among Batches.
	Refused    int64 `json:"refused"`
	Duplicates int64 `json:"duplicates"`
	// Codecs counts the batches by none, gzip, snappy, lz4 and zstd.
	Codecs map[string]int64 `json:"codecs"`
}

// RecordsPerBatch is their mean, 0 without batches.
func (c Counts) RecordsPerBatch() float64 {
	return float64(c.Records) / float64(max(c.Batches, 1))
}

// BytesPerBatch is their mean, 0 without batches.
func (c Counts) BytesPerBatch() float64 { return float64(c.Bytes) / float64(max(c.Batches, 1)) }

// Producer is what one producer has sent.
type Producer struct {
	ClientID string `json:"client_id"`
	// ProducerID is -1 for producers without idempotence.
	ProducerID int64 `json:"producer_id"`
	Counts
	// Requests counts Produce requests; each has at most one batch for a
	// partition.
	Requests int64 `json:"requests"`
	// First and Last are when the first and the last of them came, of the
	// bubble's time in virtual time.
	First      time.Time   `json:"first"`
	Last       time.Time   `json:"last"`
	Partitions []Partition `json:"partitions"` // by topic and partition
}

// RequestsPerSecond is the rate from the first request to the last, 0 for fewer
// than two.
func (p Producer) RequestsPerSecond() float64 {
	took := p.Last.Sub(p.First).Seconds()
	if p.Requests < 2 || took <= 0 {
		return 0
	}
	return float64(p.Requests-1) / took
}

// Partition is what one producer has sent to one partition.
type Partition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Counts
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
	// ShortestBetween is the shortest time from one batch to the next.
	ShortestBetween time.Duration `json:"shortest_between_ns"`
}

// Between is the mean time from one batch to the next, 0 for fewer than two.
func (p Partition) Between() time.Duration {
	if p.Batches < 2 {
		return 0
	}
	return p.Last.Sub(p.First) / time.Duration(p.Batches-1)
}

// listed limits how many pairs of a producer and a partition a report tells apart.
const listed = 1 << 16

// Counter counts the batches that come to all brokers. Its zero value is ready, and its methods can
// be called from any goroutine.
type Counter struct {
	mu         sync.Mutex // guards the following
	producers  map[producerKey]*Producer
	partitions map[partitionKey]*Partition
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
func (c *Counter) Note(clientID string, arrived time.Time, batches []audit.Append) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var counted *Producer // for this request
	for i := range batches {
		a := &batches[i]
		key := producerKey{clientID, a.Batch.ProducerID}
		part := c.partition(partitionKey{key, a.Topic, a.ID.Partition})
		if part == nil {
			c.unlisted++
			continue
		}
		part.note(a, arrived)
		if p := c.producers[key]; p != counted {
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
func (c *Counter) partition(key partitionKey) *Partition {
	if part := c.partitions[key]; part != nil {
		return part
	}
	if len(c.partitions) >= listed {
		return nil
	}
	if c.partitions == nil {
		c.producers, c.partitions = map[producerKey]*Producer{}, map[partitionKey]*Partition{}
	}
	if c.producers[key.producerKey] == nil {
		c.producers[key.producerKey] = &Producer{ClientID: key.clientID, ProducerID: key.id}
	}
	part := &Partition{Topic: key.topic, Partition: key.partition}
	c.partitions[key] = part
	return part
}

func (p *Partition) note(a *audit.Append, arrived time.Time) {
	if p.Batches == 0 {
		p.First = arrived
	} else if between := arrived.Sub(p.Last); between >= 0 && (p.Batches == 1 || between < p.ShortestBetween) {
		p.ShortestBetween = between
	}
	p.Last = later(p.Last, arrived)
	records, bytes := int64(a.Batch.NumRecords), int64(len(a.Batch.Raw))
	one := Counts{
		Batches: 1, Records: records, Bytes: bytes,
		LargestRecords: records, LargestBytes: bytes, SmallestRecords: records,
	}
	switch {
	case a.Refused:
		one.Refused = 1
	case a.Duplicate:
		one.Duplicates = 1
	}
	p.add(one)
	p.Codecs[codecName(a.Batch.Codec())]++
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// Report returns what was counted.
func (c *Counter) Report() Report {
	c.mu.Lock()
	defer c.mu.Unlock()
	parts := map[producerKey][]Partition{}
	for key, part := range c.partitions {
		copied := *part
		copied.Codecs = maps.Clone(part.Codecs)
		parts[key.producerKey] = append(parts[key.producerKey], copied)
	}
	r := Report{Producers: []Producer{}, Unlisted: c.unlisted}
	for key, p := range c.producers {
		out := *p
		out.Partitions = parts[key]
		slices.SortFunc(out.Partitions, func(a, b Partition) int {
			return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
		})
		for _, part := range out.Partitions {
			out.add(part.Counts)
		}
		r.Producers = append(r.Producers, out)
	}
	slices.SortFunc(r.Producers, func(a, b Producer) int {
		return cmp.Or(cmp.Compare(a.ClientID, b.ClientID), cmp.Compare(a.ProducerID, b.ProducerID))
	})
	return r
}

// Reset forgets what was counted.
func (c *Counter) Reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.producers, c.partitions, c.unlisted = nil, nil, 0
}

// Client adds up what all producers with a client id have sent.
func (r Report) Client(id string) Producer {
	sum := Producer{ClientID: id, ProducerID: -1}
	for _, p := range r.Producers {
		if p.ClientID != id {
			continue
		}
		if sum.Requests == 0 || p.First.Before(sum.First) {
			sum.First = p.First
		}
		sum.Last = later(sum.Last, p.Last)
		if sum.Requests == 0 {
			sum.ProducerID = p.ProducerID
		}
		sum.Requests += p.Requests
		sum.add(p.Counts)
		sum.Partitions = append(sum.Partitions, p.Partitions...)
	}
	return sum
}

// codecNames are Kafka's names of the codecs.
var codecNames = []string{log.CodecNone: "none", log.CodecGzip: "gzip", log.CodecSnappy: "snappy", log.CodecLz4: "lz4", log.CodecZstd: "zstd"}

// codecName returns the number of a codec that has no name.
func codecName(c log.Codec) string {
	if uint(c) < uint(len(codecNames)) {
		return codecNames[c]
	}
	return fmt.Sprint(int(c))
}

func (c *Counts) add(o Counts) {
	if c.Batches == 0 || (o.Batches > 0 && o.SmallestRecords < c.SmallestRecords) {
		c.SmallestRecords = o.SmallestRecords
	}
	c.Batches += o.Batches
	c.Records += o.Records
	c.Bytes += o.Bytes
	c.LargestRecords, c.LargestBytes = max(c.LargestRecords, o.LargestRecords), max(c.LargestBytes, o.LargestBytes)
	c.Refused += o.Refused
	c.Duplicates += o.Duplicates
	if c.Codecs == nil {
		c.Codecs = map[string]int64{}
	}
	for name, n := range o.Codecs {
		c.Codecs[name] += n
	}
}

// String is a table, with a line for each producer and one for each of its
// partitions.
func (r Report) String() string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "PRODUCER\tREQUESTS\tPER SECOND\tBATCHES\tRECORDS\tPER BATCH\tBYTES PER BATCH\tBETWEEN\tCODECS\tREFUSED\tDUPLICATES")
	line := func(name, requests, rate, between string, c Counts) {
		fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%d\t%.1f (%d-%d)\t%.0f\t%s\t%s\t%d\t%d\n", escape.Name(name), requests, rate, c.Batches, c.Records,
			c.RecordsPerBatch(), c.SmallestRecords, c.LargestRecords, c.BytesPerBatch(), between, c.codecs(), c.Refused, c.Duplicates)
	}
	for _, p := range r.Producers {
		name := p.ClientID
		if p.ProducerID >= 0 {
			name += fmt.Sprintf(" (id %d)", p.ProducerID)
		}
		line(name, fmt.Sprint(p.Requests), fmt.Sprintf("%.1f", p.RequestsPerSecond()), "", p.Counts)
		for _, part := range p.Partitions {
			line(fmt.Sprintf("  %s/%d", part.Topic, part.Partition), "", "", part.Between().Round(time.Microsecond).String(), part.Counts)
		}
	}
	_ = w.Flush() // a strings.Builder takes all
	if r.Unlisted > 0 {
		fmt.Fprintf(&b, "%d batches of more producers are not listed\n", r.Unlisted)
	}
	return b.String()
}

// codecs lists the codecs with their batches, or one alone.
func (c Counts) codecs() string {
	var list []string
	for _, name := range codecNames {
		switch n := c.Codecs[name]; {
		case n == c.Batches && n > 0:
			return name
		case n > 0:
			list = append(list, fmt.Sprintf("%s %d", name, n))
		}
	}
	return strings.Join(list, ", ")
}
