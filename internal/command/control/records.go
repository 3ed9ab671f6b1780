package control

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/server/cluster"
)

const recordsHelp = `Print the values of a topic's records, one per line: partition after partition, or as they arrive with --follow.

With --json, the result is an array of records; with --follow, each line is a record.

A terminal also shows how far a search has come, marks aborted and open records, and shows binary values as a hex dump.
Ctrl-C stops a search.`

func recordsFlags(flags *pflag.FlagSet, req *Request) {
	req.Reading = &cluster.Reading{}
	flags.BoolVar(&req.Reading.Follow, "follow", false, "wait for new records, until Ctrl-C or until nobody reads standard output")
	flags.BoolVar(&req.Reading.Uncommitted, "uncommitted", false, "also print records of open and aborted transactions")
	flags.StringVar(&req.Contains, "contains", "", "print only records with this `text` in their key, value or headers, also if JSON escapes it")
	flags.Var(keyFlag{&req.Key}, "key", "print only records with exactly this `key`")
}

// keyFlag is a string flag that stays nil unless it is set, because a key may be empty.
type keyFlag struct{ key **string }

func (f keyFlag) Set(key string) error {
	*f.key = &key
	return nil
}

func (keyFlag) String() string { return "" }
func (keyFlag) Type() string   { return "string" }

// Found is a record that was read.
type Found struct {
	cluster.Record
	// Transaction is [Aborted], [Open], or "" for a committed record.
	Transaction string `json:",omitempty"`
}

// Page is a part of the result of records.
type Page struct {
	Records []Found          `json:"-"` // A response has them as [Response.Packed].
	Reading *cluster.Reading // for the next request
	// Searched counts the records that were looked at. If none was, the reading has ended, unless it follows.
	Searched int
	// Blocked is set on the last page. It has the offsets at which an open transaction has ended the reading, by partition.
	Blocked map[int32]int64 `json:",omitempty"`
	// Troubles is set on a page without records. It explains the partitions that have too few in-sync replicas.
	Troubles []string `json:",omitempty"`
}

// records reads the next page.
func (e *Executor) records(req Request) (string, any, error) {
	if req.Reading == nil {
		return "", nil, badRequest("records: the reading is missing")
	}
	var err error
	req.Reading.Topic, req.Reading.Partitions, err = parseTopicOrPartition(req.Args[0])
	if err != nil {
		return "", nil, err
	}
	page, err := e.Search(req.Context(), req.Reading, Filter{Text: req.Contains, Key: req.Key}, 0)
	if err != nil || page.Searched > 0 {
		return "", page, err
	}
	partitions := e.partitionsOf(req.Context(), req.Reading)
	page.Troubles = cluster.Status{Partitions: partitions}.Troubles()
	if !req.Reading.Follow && !req.Reading.Uncommitted {
		page.Blocked = e.blocked(req.Context(), req.Reading, partitions)
	}
	return "", page, nil
}

// partitionsOf describes the partitions of a reading. It leaves out those that it cannot describe, because their reading has succeeded.
func (e *Executor) partitionsOf(ctx context.Context, r *cluster.Reading) (all []cluster.PartitionState) {
	count, _ := e.stage.PartitionCount(ctx, r.Topic)
	for partition := range int32(count) {
		if len(r.Partitions) > 0 && !slices.Contains(r.Partitions, partition) {
			continue
		}
		if p, err := e.stage.PartitionNow(r.Topic, partition); err == nil {
			all = append(all, p)
		}
	}
	return all
}

// blocked returns the offsets at which a finished reading has met an open transaction, by partition.
func (e *Executor) blocked(ctx context.Context, r *cluster.Reading, partitions []cluster.PartitionState) map[int32]int64 {
	offsets := map[int32]int64{}
	for _, p := range partitions {
		end, wasRead := r.Ends[p.Partition]
		if !wasRead || p.HighWatermark <= end {
			continue
		}
		states, _ := e.Uncommitted(ctx, r.Topic, p.Partition, []int64{end})
		if states[end] == Open {
			offsets[p.Partition] = end
		}
	}
	return offsets
}

// searchTurn is how long a search goes on without a match before it reports its progress.
const searchTurn = 200 * time.Millisecond

// Search continues a reading, and returns the next records that pass a filter: at most limit, unless that is 0.
func (e *Executor) Search(ctx context.Context, r *cluster.Reading, filter Filter, limit int) (Page, error) {
	page := Page{Reading: r}
	for began := time.Now(); len(page.Records) == 0 && time.Since(began) < searchTurn && ctx.Err() == nil; {
		records, err := e.cluster.Read(r)
		if err != nil || len(records) == 0 {
			return page, err
		}
		page.add(records, filter, limit)
	}
	if !r.Uncommitted {
		return page, ctx.Err()
	}
	return page, e.mark(ctx, r.Topic, page.Records)
}

// add keeps the records that pass a filter. At the limit, it leaves the rest for the next page.
func (p *Page) add(records []cluster.Record, filter Filter, limit int) {
	wanted := []byte(filter.Text)
	if filter == (Filter{}) && limit == 0 {
		p.Records = slices.Grow(p.Records, len(records))
	}
	for _, r := range records {
		if limit > 0 && len(p.Records) == limit {
			p.Reading.Next[r.Partition] = min(p.Reading.Next[r.Partition], r.Offset)
			continue
		}
		p.Searched++
		if filter.hasKey(r) && matches(r, wanted) {
			p.Records = append(p.Records, Found{Record: r})
		}
	}
}

// mark sets the field Transaction of some records. Those of a partition follow each other in the order of their offsets.
func (e *Executor) mark(ctx context.Context, topic string, records []Found) error {
	for len(records) > 0 {
		partition := records[0].Partition
		var offsets []int64
		for _, r := range records {
			if r.Partition != partition {
				break
			}
			offsets = append(offsets, r.Offset)
		}
		states, err := e.Uncommitted(ctx, topic, partition, offsets)
		if err != nil {
			return err
		}
		for i, offset := range offsets {
			records[i].Transaction = states[offset]
		}
		records = records[len(offsets):]
	}
	return nil
}
