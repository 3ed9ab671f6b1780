package replication

import "github.com/minikafka/minikafka/log"

// OffsetRequest asks for an offset by a timestamp (ms) or one of the special timestamps.
type OffsetRequest struct {
	Time        int64
	Isolation   Isolation
	LeaderEpoch int32 // -1: none
	// AnyReplica lets a follower answer, with its log end (replica id -2).
	AnyReplica bool
}

// The special timestamps of ListOffsets.
const (
	TimeLatest        = -1
	TimeEarliest      = -2
	TimeMax           = -3
	TimeEarliestLocal = -4
	TimeLatestTiered  = -5
	TimePendingUpload = -6
)

// noOffset is the answer when there is no such offset.
var noOffset = log.TimestampOffset{Offset: -1, Timestamp: -1, LeaderEpoch: -1}

// LookupOffset answers ListOffsets for one partition
// (Partition.fetchOffsetForTimestamp). The offset is -1 if there is none. The error is
// ErrOffsetNotAvailable while the high watermark of a new leader is below the log end
// with which it began to lead.
func (r *Replica) LookupOffset(q OffsetRequest) (log.TimestampOffset, error) {
	v, err := r.view(q.LeaderEpoch, !q.AnyReplica)
	if err != nil {
		return noOffset, err
	}
	limit := v.limit(q.Isolation)
	if q.AnyReplica {
		limit = v.end
	}
	behind := !q.AnyReplica && v.highWatermark < v.epochStart
	switch q.Time {
	case TimeLatest:
		if behind {
			return noOffset, ErrOffsetNotAvailable
		}
		return log.TimestampOffset{Offset: limit, Timestamp: -1, LeaderEpoch: v.epoch}, nil
	case TimeEarliest, TimeEarliestLocal:
		epoch := r.log.EpochAt(v.start)
		if epoch < 0 {
			epoch = v.epoch
		}
		return log.TimestampOffset{Offset: v.start, Timestamp: -1, LeaderEpoch: epoch}, nil
	case TimeLatestTiered, TimePendingUpload:
		return noOffset, nil
	}
	if err := r.beforeRead(); err != nil {
		return noOffset, err
	}
	lookup := func() (log.TimestampOffset, bool, error) { return r.log.OffsetForTimestamp(q.Time) }
	if q.Time == TimeMax {
		lookup = r.log.MaxTimestamp
	}
	switch found, ok, err := lookup(); {
	case err != nil:
		return noOffset, err
	case ok && found.Offset < limit:
		return found, nil
	case behind:
		return noOffset, ErrOffsetNotAvailable
	}
	return noOffset, nil
}

// EpochEnd answers OffsetForLeaderEpoch, on the leader only
// (Partition.lastOffsetForLeaderEpoch). The offset may lie above the high watermark.
func (r *Replica) EpochEnd(current, epoch int32) (log.EpochStart, error) {
	v, err := r.view(current, true)
	if err != nil {
		return log.EpochStart{Epoch: -1, Offset: -1}, err
	}
	e, end := r.epochEnd(epoch, v)
	return log.EpochStart{Epoch: e, Offset: end}, nil
}

// epochEnd is [log.Partition.EpochEnd], also for the epochs in which the replica was dormant, and for those of which a
// leader has no entry yet.
func (r *Replica) epochEnd(epoch int32, v view) (int32, int64) {
	if v.end == 0 && epoch >= 0 && epoch <= v.epoch {
		return epoch, 0
	}
	found, end := r.log.EpochEnd(epoch)
	if found >= 0 || !v.leading || epoch < 0 || epoch > v.epoch {
		return found, end
	}
	if withRecords := r.log.EpochAt(v.end - 1); epoch < v.epoch && withRecords >= 0 {
		return withRecords, v.end
	}
	return epoch, v.end
}
