package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/minikafka/minikafka/internal/base/partitioner"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/command/fixtures"
	"github.com/minikafka/minikafka/server/cluster"
)

// The most bytes that Kafka's format adds to a batch, a record and a header.
const batchOverhead, recordOverhead, headerOverhead = 61, 36, 10

// producer collects records, and writes them in batches that fit the topic.
type producer struct {
	ask     func(where string, records []cluster.Record, result any) error
	in      io.Reader
	target  control.Target
	fixed   bool             // the command line names the partition
	key     []byte           // of records without one
	headers []cluster.Header // follow those of each record

	total   control.Produced
	expired lineCount // records that are older than the topic's retention
	pending map[int32][]cluster.Record
	bytes   int
	// The lines of the pending records. After err they stay those of the write that failed.
	firstLine, lastLine int
	err                 error
}

// run writes the input to a topic or a partition. The records before a bad line are written too.
func (p *producer) run(where string, read reader) error {
	if err := p.ask(where, nil, &p.target); err != nil {
		return err
	}
	p.total = p.target.Produced
	line, err := read(p, max(fixtures.MaxLineBytes, p.target.MaxBatchBytes), p.add)
	if errors.Is(err, fixtures.ErrTooLarge) {
		err = fmt.Errorf("MESSAGE_TOO_LARGE: %w, unless the topic's max.message.bytes is higher", err)
	}
	lines := fmt.Sprint("line ", line)
	if p.flush() != nil {
		lines, err = fmt.Sprint("line ", p.firstLine), p.err
		if p.lastLine > p.firstLine {
			lines = fmt.Sprintf("lines %d to %d", p.firstLine, p.lastLine)
		}
	}
	if err != nil {
		return failure(fmt.Errorf("%s: %s (records written: %d)", lines, strings.TrimPrefix(err.Error(), "minikafka: "), p.total.Count))
	}
	return nil
}

// warnOfRetention says if records will soon be gone.
func (p *producer) warnOfRetention(stderr io.Writer) {
	if p.expired.count > 0 && p.total.Count > 0 {
		warn(stderr, "retention will soon delete records that are older than retention.ms=%d of %s (%v): "+
			"create the topic with retention.ms=-1, or leave out their times", p.target.RetentionMs, p.target.Topic, p.expired)
	}
}

// Read reads the input. It first writes the pending records, as more input may be long in coming.
func (p *producer) Read(b []byte) (int, error) {
	if err := p.flush(); err != nil {
		return 0, err
	}
	return p.in.Read(b)
}

func (p *producer) add(line int, r cluster.Record) error {
	if err := p.place(&r); err != nil {
		return err
	}
	r.Headers = append(r.Headers, p.headers...)
	size := recordOverhead + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		if size += headerOverhead + len(h.Key) + len(h.Value); !utf8.ValidString(h.Key) {
			return errors.New("the key of a header is not UTF-8")
		}
	}
	if p.err != nil || batchOverhead+p.bytes+size > p.target.MaxBatchBytes && p.flush() != nil {
		return p.err
	}
	if limit := p.target.RetentionMs; limit > 0 && !r.Timestamp.IsZero() && time.Now().UnixMilli()-r.Timestamp.UnixMilli() > limit {
		p.expired.add(line)
	}
	if p.bytes == 0 {
		p.firstLine, p.pending = line, map[int32][]cluster.Record{}
	}
	p.pending[r.Partition], p.bytes, p.lastLine = append(p.pending[r.Partition], r), p.bytes+size, line
	return nil
}

func (p *producer) flush() error {
	for _, partition := range slices.Sorted(maps.Keys(p.pending)) {
		var done control.Produced
		if p.err = p.ask(fmt.Sprintf("%s/%d", p.target.Topic, partition), p.pending[partition], &done); p.err != nil {
			break
		}
		p.total.Add(done)
	}
	p.pending, p.bytes = nil, 0
	return p.err
}

// place gives a record its key and its partition.
func (p *producer) place(r *cluster.Record) error {
	if err := fixtures.CheckTimestamp(*r); err != nil {
		return err
	}
	if r.Key == nil {
		r.Key = p.key
	}
	switch t := p.target; {
	case r.Key == nil && t.Compacted:
		return errors.New("INVALID_RECORD: a compacted topic needs keys: set --key, or --property parse.key=true")
	case p.fixed, r.Partition == fixtures.AnyPartition && r.Key == nil:
		r.Partition = t.Partition
	case r.Partition == fixtures.AnyPartition:
		r.Partition = partitioner.OfKey(r.Key, t.Partitions)
	case uint(r.Partition) >= uint(t.Partitions):
		return fmt.Errorf("%s has no partition %d: create it with more, or write everything to %[1]s/0", t.Topic, r.Partition)
	}
	return nil
}
