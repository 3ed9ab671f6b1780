package coordinator

import (
	"errors"
	"fmt"
	"time"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// errStartMoved means that records were deleted before they were loaded. They may have ended
// or removed what was loaded before them, so the loading starts again.
var errStartMoved = errors.New("coordinator: the log start has moved")

// load builds the shard from the log (CoordinatorLoaderImpl). It returns false if the
// partition is closed meanwhile or cannot be loaded.
func (p *partition) load() bool {
	select {
	case p.rt.loads <- struct{}{}:
		defer func() { <-p.rt.loads }()
	case <-p.ctx.Done():
		return false
	}
	began := time.Now()
	records, err := p.build()
	for errors.Is(err, errStartMoved) {
		_ = p.guarded("unloading", p.shard.Unloaded)
		records, err = p.build()
	}
	if err == nil {
		p.image = p.Image()
		err = p.guarded("loading", p.shard.Loaded)
	}
	if p.ctx.Err() != nil || p.closed() {
		p.unload()
		return false
	}
	if err != nil {
		p.logger.Error("the partition cannot be loaded: it has no coordinator", "error", err)
		p.enter(failed)
		p.unload()
		return false
	}
	p.logger.Debug("loaded", "records", records, "took", time.Since(began))
	p.serving = true
	p.enter(active)
	p.imageChanged() // during the loading
	p.rt.change.Signal()
	return true
}

// build makes an empty shard, and replays the log into it.
func (p *partition) build() (records int, err error) {
	p.timeline = timeline.NewRegistry()
	p.timers = newTimers()
	p.writes = writes{}
	p.shard = p.newShard()
	err = p.try("loading", func() (err error) {
		records, err = p.replayLog()
		return err
	})
	return records, err
}

func (p *partition) newShard() Shard {
	if ofEpoch := p.rt.config.NewEpochShard; ofEpoch != nil {
		return ofEpoch(p, p.since)
	}
	return p.rt.config.NewShard(p)
}

// replayLog applies the log up to its current end. Above the high watermark the timeline
// has a snapshot for each batch, as after appends.
func (p *partition) replayLog() (records int, err error) {
	offset, end := p.log.Bounds()
	p.writes.next, p.writes.written = offset, offset
	for offset < end {
		if err := p.rt.config.Pass(p.ctx); err != nil {
			return records, err
		}
		raw, err := p.log.Read(offset, end, p.rt.config.LoadBuffer)
		if start, _ := p.log.Bounds(); start > offset {
			return records, errStartMoved
		}
		if err != nil {
			return records, fmt.Errorf("offset %d: %w", offset, err)
		}
		if len(raw) == 0 {
			break // compacted
		}
		for len(raw) > 0 {
			var b log.Batch
			if b, raw, err = log.ParseBatch(raw); err != nil {
				return records, err
			}
			n, err := p.replayBatch(&b, offset)
			if err != nil {
				return records, fmt.Errorf("batch at %d: %w", b.BaseOffset, err)
			}
			records += n
			offset = b.BaseOffset + int64(b.LastOffset) + 1
			if err := p.ctx.Err(); err != nil {
				return records, err
			}
		}
	}
	p.writes.next, p.writes.written = end, end
	p.timeline.Snapshot(end)
	_ = p.commit()
	return records, nil
}

// replayBatch applies the records of a batch from an offset on.
func (p *partition) replayBatch(b *log.Batch, from int64) (records int, err error) {
	next := b.BaseOffset + int64(b.LastOffset) + 1
	if committed, leads := p.log.HighWatermark(); !leads || next > committed {
		p.timeline.Snapshot(max(b.BaseOffset, from))
	}
	if b.Control() {
		return 0, p.replayControl(b)
	}
	list, err := log.Records(*b, 0)
	if err != nil {
		return 0, err
	}
	for i := range list {
		r := &list[i]
		if r.Offset < from {
			continue
		}
		at := Position{Offset: r.Offset, ProducerID: -1, ProducerEpoch: -1}
		if b.Transactional() {
			at.ProducerID, at.ProducerEpoch = b.ProducerID, b.ProducerEpoch
		}
		if err := p.shard.Replay(at, Record{Key: r.Key, Value: r.Value}); err != nil {
			return records, fmt.Errorf("record at %d: %w", r.Offset, err)
		}
		records++
	}
	return records, nil
}

func (p *partition) replayControl(b *log.Batch) error {
	marker, err := b.Producer()
	if err != nil || marker == nil || !marker.Control {
		return err
	}
	return p.shard.ReplayMarker(marker.ProducerID, marker.ProducerEpoch, marker.Commit)
}
