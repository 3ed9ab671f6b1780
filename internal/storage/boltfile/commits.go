package boltfile

import bolt "go.etcd.io/bbolt"

// Commits says how a file of a data directory commits. A nil *Commits is for a temporary
// file, whose commits are neither numbered nor synced.
type Commits struct {
	// Safe syncs each commit, so that the file survives a real power cut.
	Safe bool
	// After is below the numbers of all new commits, also if the file replaces a lost one.
	After uint64
	// Done is called after each commit, with its number and its error.
	Done func(number uint64, err error)
	// Copy is the path of a second file, in which a controller repeats each commit before Done is
	// called, or "". After an error it closes that file, and calls CopyFailed.
	Copy       string
	CopyFailed func(error)
	// Checked says that [CheckPages] has passed the file, and that nobody has written to it since. Opening it then
	// needs no second check.
	Checked bool
}

// Synced reports whether each commit must be synced.
func (c *Commits) Synced() bool { return c != nil && c.Safe }

// Commit numbers a transaction and commits it. The number is the sequence of the bucket meta.
func (c *Commits) Commit(meta *bolt.Bucket) error {
	if c == nil {
		return meta.Tx().Commit()
	}
	if c.Safe {
		syncGrowth(meta.Tx())
	}
	number := max(meta.Sequence(), c.After) + 1
	_ = meta.SetSequence(number) // fails only if Commit does
	err := meta.Tx().Commit()
	c.Done(number, err)
	return err
}

// maxGrowthBytes bounds how far a synced file grows ahead of its pages.
const maxGrowthBytes = 16 << 20

// syncGrowth makes bbolt sync a file's new size before it writes there, which bbolt says ext3 and ext4 need.
// The file grows by an eighth, so that few commits wait for that sync, and a small file stays small.
func syncGrowth(tx *bolt.Tx) {
	db := tx.DB()
	db.NoGrowSync = false
	ahead := int(min(tx.Size()/8, maxGrowthBytes))
	db.AllocSize = ahead - ahead%db.Info().PageSize
}
