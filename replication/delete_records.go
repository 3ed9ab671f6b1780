package replication

import (
	"context"
	"errors"

	"github.com/minikafka/minikafka/log"
)

// DeleteRecords raises the log start to an offset, -1 being the high watermark. It
// returns the low watermark when all live replicas have followed, and ErrTimedOut when
// ctx ends first (Partition.deleteRecordsOnLeader, DelayedDeleteRecords).
func (r *Replica) DeleteRecords(ctx context.Context, offset int64) (int64, error) {
	v, err := r.view(-1, true)
	if err != nil {
		return -1, err
	}
	if offset == -1 {
		offset = v.highWatermark
	}
	if offset < 0 || offset > v.highWatermark {
		return -1, ErrOffsetOutOfRange
	}
	if err := r.RaiseLogStart(offset); err != nil {
		return -1, err
	}
	first := int64(-1) // the low watermark that a timeout answers with
	for {
		r.mu.Lock()
		err, low, changed := r.usableLocked(-1, true), r.lowWatermarkLocked(), r.logStarts.Next()
		r.mu.Unlock()
		if err != nil {
			return -1, err
		}
		if low >= offset {
			return low, nil
		}
		if first < 0 {
			first = low
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return first, ErrTimedOut
		}
	}
}

// RaiseLogStart raises the log start here and on the followers, while appends continue.
// The error is ErrOffsetOutOfRange if the log now ends below the offset, because the
// replica was deposed and has truncated it.
func (r *Replica) RaiseLogStart(offset int64) error {
	switch err := r.log.RaiseLogStart(offset); {
	case errors.Is(err, log.ErrOffsetOutOfRange):
		return ErrOffsetOutOfRange
	case err != nil:
		r.failed(err)
		return ErrOffline
	}
	r.LogStartRaised()
	return nil
}

// LogStartRaised must be called when records have been deleted in the log itself, as by retention or compaction.
// It sends the log start to the followers, and applies flush.ms to the deletion.
func (r *Replica) LogStartRaised() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.flushLaterLocked()
	if r.leading {
		r.sendWatermarksLocked()
	}
	r.notifyLocked()
}

// lowWatermarkLocked returns the lowest log start of this replica and its live
// followers.
func (r *Replica) lowWatermarkLocked() int64 {
	low := r.log.LogStartOffset()
	for id, f := range r.followers {
		if _, alive := r.manager.member(id); alive {
			low = min(low, f.logStart)
		}
	}
	return low
}

// followerStartLocked records a follower's log start.
func (r *Replica) followerStartLocked(f *followerState, start int64) {
	if start >= 0 && start != f.logStart {
		f.logStart = start
		r.logStarts.Signal()
	}
}
