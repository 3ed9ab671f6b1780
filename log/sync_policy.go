package log

import (
	"slices"

	bolt "go.etcd.io/bbolt"
)

// syncPolicy makes the syncs that flush.messages and flush.ms ask for. Package replication knows those configs, and
// reaches this type through the hidden field of the DB.
type syncPolicy struct{ db *DB }

// WantSync says whether the new records of a log ask for a sync, including those that are about to be appended.
func (syncPolicy) WantSync(p *Partition, wants bool) { p.wantsSync.Store(wants) }

// Sync is [DB.Sync], except that [DB.syncMeetsDisk] may leave out the hook.
func (s syncPolicy) Sync() error {
	return s.db.w.submit(&request{sync: true, byPolicy: true, run: func(*fileTx) error { return nil }})
}

// CheckpointAndSync is [DB.Checkpoint] and [syncPolicy.Sync] in one commit, so that a slow disk delays it only once.
func (s syncPolicy) CheckpointAndSync() error {
	return s.db.w.submit(&request{sync: true, byPolicy: true, run: s.db.checkpointAll})
}

// syncMeetsDisk reports whether the sync of a group calls Options.BeforeSync. Kafka syncs no log for a high watermark or a deletion,
// so a sync of the policy does so only if it saves new records that have asked for a sync. Only the writer can tell,
// because a sync saves the whole file, with the appends that have overtaken it.
func (d *DB) syncMeetsDisk(group []*request) bool {
	for p, haveAsked := range d.newRecords {
		if haveAsked || p.wantsSync.Load() {
			return true
		}
	}
	return slices.ContainsFunc(group, func(r *request) bool { return r.sync && !r.byPolicy })
}

// hasUnsyncedEntries reports whether a crash has left entries in a loaded log that were appended after the last sync.
func (p *Partition) hasUnsyncedEntries(tx *bolt.Tx) bool {
	// After a truncation, the new entries may end below the synced ones. The undo bucket then has the entry that the last one replaces.
	replaced := tx.Bucket([]byte(bucketUndo)).Get(undoKey(undoEntry, p.id, entryKey(p.tail.index)))
	return p.tail.index > p.synced.last || replaced != nil
}
