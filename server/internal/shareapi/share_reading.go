package shareapi

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/share"
)

// shareFetching is the reading part of a ShareFetch request (DelayedShareFetch).
type shareFetching struct {
	r         *broker.Request
	q         *kmsg.ShareFetchRequest
	member    share.Member
	isolation replication.Isolation
	maxBytes  int
	minBytes  int
	maxLocks  int           // how many records of a partition the group may have in flight
	signal    chan struct{} // when there may be something to acquire
	parts     []*fetchedPart
}

// fetchedPart is one partition of the request.
type fetchedPart struct {
	id     log.PartitionID
	share  *broker.SharePartition // nil if the partition cannot be read
	offset int64                  // where to read, while the fetch lock is held
	read   bool
	out    kmsg.ShareFetchResponseTopicPartition
}

func (p *fetchedPart) fail(err error) {
	p.out.ErrorCode, p.out.ErrorMessage = broker.ErrorCode(err), ownMessage(err)
}

// fetchShares waits for records and acquires them (SharePartitionManager.fetchMessages).
func fetchShares(r *broker.Request, q *kmsg.ShareFetchRequest, m share.Member, ids []log.PartitionID) []*fetchedPart {
	f := &shareFetching{r: r, q: q, member: m, signal: make(chan struct{}, 1)}
	f.maxBytes = min(int(q.MaxBytes), int(r.Broker.Settings.FetchMaxBytes))
	f.minBytes = min(int(q.MinBytes), f.maxBytes)
	group := r.Broker.GroupValues(m.Group)
	f.maxLocks = int(group.Int("share.partition.max.record.locks"))
	if group.Value("share.isolation.level") == "read_committed" {
		f.isolation = replication.ReadCommitted
	}
	wait := false
	for i := range ids {
		// Each request begins with another partition (PartitionRotateStrategy).
		id := ids[(i+int(q.ShareSessionEpoch))%len(ids)]
		p := &fetchedPart{id: id, out: emptyPart(id)}
		f.parts = append(f.parts, p)
		if err := f.open(p); err != nil {
			p.fail(err)
		}
		if p.share != nil {
			wait = true
			defer p.share.Replica.Watch(f.signal)()
			defer p.share.Watch(f.signal)()
		}
	}
	if wait {
		f.run()
	}
	return f.parts
}

// open sets the share-partition, unless the request allows no records.
func (f *shareFetching) open(p *fetchedPart) (err error) {
	m := f.r.Broker.Image()
	switch {
	case m.Topics.ByID(p.id.Topic) == nil:
		return kerr.UnknownTopicID
	case m.Partition(p.id) == nil:
		return kerr.UnknownTopicOrPartition
	case f.q.MaxRecords > 0 && f.maxBytes > 0:
		p.share, err = f.r.Broker.Shares.Get(f.member.Group, p.id)
	}
	return err
}

// run acquires records once there are enough or the maximum wait is over.
func (f *shareFetching) run() {
	timeout := time.NewTimer(durations.Millis(f.q.MaxWaitMillis))
	defer timeout.Stop()
	for !f.try(false) {
		select {
		case <-f.signal:
		case <-timeout.C:
			f.try(true)
			return
		case <-f.r.Ctx.Done():
			return
		}
	}
}

// try acquires records if there are enough, or with last any. It reports whether the request has
// an answer.
func (f *shareFetching) try(last bool) bool {
	var locked []*fetchedPart
	failed := false
	for _, p := range f.parts {
		if p.share == nil || p.out.ErrorCode != 0 {
			continue
		}
		offset, ok, err := p.share.BeginRead()
		if err != nil {
			p.fail(err)
			failed = true
		}
		if ok {
			p.offset = offset
			locked = append(locked, p)
		}
	}
	if len(locked) == 0 {
		return failed
	}
	answer := last || failed || f.enough(locked)
	if answer {
		f.read(locked)
	}
	for _, p := range locked {
		p.share.EndRead(answer, f.signal)
	}
	return answer
}

func (f *shareFetching) request(p *fetchedPart, maxBytes int) replication.ReadRequest {
	return replication.ReadRequest{
		Offset: p.offset, MaxBytes: maxBytes, Isolation: f.isolation, OnlyLeader: true, LeaderEpoch: p.share.Epoch, LastEpoch: -1,
	}
}

// enough reports whether the minimum of bytes is available, or reading fails.
func (f *shareFetching) enough(locked []*fetchedPart) bool {
	bytes := 0
	for _, p := range locked {
		n, err := p.share.Replica.Available(f.request(p, min(max(0, f.minBytes), f.maxBytes/len(locked))))
		if err != nil {
			return true
		}
		bytes += n
	}
	return bytes >= f.minBytes
}

// read reads the partitions whose fetch lock is held, and acquires records.
func (f *shareFetching) read(locked []*fetchedPart) {
	left, records := f.maxBytes, int(f.q.MaxRecords)
	for _, p := range locked {
		p.read = true
		maxBytes := min(left, f.maxBytes/len(locked))
		q := f.request(p, p.bytesFor(min(records, f.maxLocks), maxBytes))
		q.MinOne = left == f.maxBytes
		res, err := p.share.Replica.Read(q)
		if errors.Is(err, replication.ErrOffsetOutOfRange) {
			// Records have been deleted. The client gets the next ones with its next request.
			var start log.TimestampOffset
			start, err = p.share.Replica.LookupOffset(replication.OffsetRequest{Time: replication.TimeEarliest, LeaderEpoch: p.share.Epoch})
			if err == nil {
				p.share.MoveLogStart(start.Offset)
				continue
			}
		}
		if err != nil {
			p.share.FencedBy(err)
			if errors.Is(err, replication.ErrFencedEpoch) || errors.Is(err, replication.ErrUnknownEpoch) {
				err = replication.ErrNotLeader // The client has sent no leader epoch.
			}
			p.out.ErrorCode, p.out.ErrorMessage = broker.ErrorCode(err), errorMessage(err)
			continue
		}
		records -= f.acquire(p, res, records)
		left = max(0, left-len(p.out.Records))
	}
}

// minReadBytes is how far a fetch looks at least. Released records lie between others that cannot be
// acquired, so a number of records may span many more offsets.
const minReadBytes = 64 << 10

// bytesFor returns how many bytes to read in order to acquire a number of records, up to maxBytes.
// Clients allow 50 MB, but acquire only a few hundred records. Kafka needs no such limit, because
// it copies only the batches that it sends.
func (p *fetchedPart) bytesFor(records, maxBytes int) int {
	if records <= 0 {
		return 0
	}
	l := p.share.Replica.Log()
	last := p.offset + int64(records) - 1
	// Only whole batches count, so the range grows until it has the batch with the last record.
	before := l.BytesAvailable(p.offset, last, maxBytes)
	for step := int64(1); ; step *= 2 {
		bytes := l.BytesAvailable(p.offset, last+step, maxBytes)
		if bytes > before || bytes == maxBytes || last+step >= l.LogEndOffset() {
			return min(max(bytes, minReadBytes), maxBytes)
		}
	}
}

// acquire acquires records that were read, and returns how many.
func (f *shareFetching) acquire(p *fetchedPart, res replication.ReadResult, most int) int {
	wish := share.Acquisition{
		Member: f.member.ID, RecordLimit: f.q.Version >= 2 && f.q.ShareAcquireMode == 1,
		BatchSize: int(f.q.BatchSize), MaxRecords: most, FetchOffset: p.offset, Now: time.Now(),
	}
	aborted := fetched.IndexAborted(res.Aborted)
	var at []int // the position of each batch
	for rest := res.Records; len(rest) > 0; {
		b, next, err := log.ParseBatch(rest)
		if err != nil {
			break // It is truncated at the byte limit.
		}
		r := share.Range{First: b.BaseOffset, Last: b.BaseOffset + int64(b.LastOffset)}
		wish.Batches = append(wish.Batches, r)
		at = append(at, len(res.Records)-len(rest))
		if b.Transactional() && !b.Control() && aborted.Has(&b) {
			wish.Aborted = append(wish.Aborted, r)
		}
		rest = next
	}
	acquired := p.share.Acquire(wish)
	if len(acquired) == 0 {
		return 0
	}
	n := 0
	for _, a := range acquired {
		p.out.AcquiredRecords = append(p.out.AcquiredRecords, kmsg.ShareFetchResponseTopicPartitionAcquiredRecord{
			FirstOffset: a.First, LastOffset: a.Last, DeliveryCount: a.DeliveryCount,
		})
		n += int(a.Last - a.First + 1)
	}
	p.out.Records = sliceBatches(res.Records, wish.Batches, at, acquired[0].First, acquired[len(acquired)-1].Last)
	return n
}

// sliceBatches returns the batches that contain [first, last]
// (ShareFetchUtils.maybeSliceFetchRecords).
func sliceBatches(records []byte, batches []share.Range, at []int, first, last int64) []byte {
	from, to := -1, len(records)
	for i, b := range batches {
		if b.Last >= first && from < 0 {
			from = at[i]
		}
		if b.First > last {
			to = at[i]
			break
		}
	}
	if from < 0 {
		return []byte{}
	}
	return records[from:to]
}
