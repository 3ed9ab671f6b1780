package replication

import "github.com/hashicorp/raft"

// Resting reports whether the replica runs no raft.
func (r *Replica) Resting() bool { return !r.runsRaft() }

// ReceiveWatermarks gives a follower the message of an epoch's leader, and reports whether the follower has accepted it.
func (r *Replica) ReceiveWatermarks(epoch int32, highWatermark, logStart int64) bool {
	sent := watermarksMsg{{ID: r.id, Epoch: epoch, HighWatermark: highWatermark, LogStart: logStart}}
	return r.manager.handleWatermarks(r.manager.ctx, sent)[0].LogStart >= 0
}

// EntriesOf returns the entries that a message carries.
func EntriesOf(msg any) []*raft.Log {
	if m, ok := msg.(*appendMsg); ok && m.Request != nil {
		return m.Request.Entries
	}
	return nil
}

// InSyncMaxBytes limits a message to a member of the ISR.
const InSyncMaxBytes = inSyncMaxBytes
