package log

import (
	"slices"

	bolt "go.etcd.io/bbolt"
)

// WantSync says whether the new records of a log ask for a sync, including those that are about to be appended.
func (p *Partition) WantSync(wants bool) { p.wantsSync.Store(wants) }

// SyncWanted is [DB.Sync] for flush.messages and flush.ms, except that [DB.syncMeetsDisk] may leave out the hook.
func (d *DB) SyncWanted() error {
	return d.w.submit(&request{sync: true, byPolicy: true, run: func(*fileTx) error { return nil }})
}

// CheckpointAndSyncWanted is [DB.Checkpoint] and [DB.SyncWanted] in one commit, so that a slow disk delays it only once.
func (d *DB) CheckpointAndSyncWanted() error {
	return d.w.submit(&request{sync: true, byPolicy: true, run: d.checkpointAll})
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
