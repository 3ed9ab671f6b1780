package replication

// Resting reports whether the replica runs no raft.
func (r *Replica) Resting() bool { return r.resting() }

// ReceiveWatermarks gives a follower the message of an epoch's leader, and reports whether the follower has accepted it.
func (r *Replica) ReceiveWatermarks(epoch int32, highWatermark, logStart int64) bool {
	sent := watermarksMsg{{ID: r.id, Epoch: epoch, HighWatermark: highWatermark, LogStart: logStart}}
	return r.manager.handleWatermarks(r.manager.ctx, sent)[0].LogStart >= 0
}
