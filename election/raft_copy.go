package election

import (
	"errors"

	bolt "go.etcd.io/bbolt"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
	"github.com/minikafka/minikafka/log"
)

// secondCopy is a file that repeats each transaction of the only controller's file, before raft
// learns that it is committed. So it has everything that brokers or clients may have seen, and
// can replace that file.
//
// After its first error the copy is abandoned, and the controller continues without it.
type secondCopy struct {
	db      *bolt.DB // nil if there is no copy, or it was abandoned
	commits *boltfile.Commits
	failed  func(error)
}

// openSecondCopy opens the copy that commits name, if any. It must equal the controller's file.
func openSecondCopy(commits *boltfile.Commits) *secondCopy {
	if commits == nil || commits.Copy == "" {
		return &secondCopy{}
	}
	db, _, err := log.OpenFile(commits.Copy)
	if err != nil {
		commits.CopyFailed(err)
		return &secondCopy{}
	}
	// Both files give their commits the same numbers.
	numbered := &boltfile.Commits{Safe: commits.Safe, After: commits.After, Done: func(uint64, error) {}}
	return &secondCopy{db: db, commits: numbered, failed: commits.CopyFailed}
}

// repeat runs a transaction that the controller's file has committed.
func (c *secondCopy) repeat(fn func(*bolt.Tx) error) {
	if c.db == nil {
		return
	}
	if err := updateFile(c.db, c.commits, fn); err != nil {
		c.failed(errors.Join(err, c.db.Close()))
		c.db = nil
	}
}

// close closes the file, after a sync if sync is set.
func (c *secondCopy) close(sync bool) {
	if c.db == nil {
		return
	}
	if err := closeFile(c.db, sync); err != nil {
		c.failed(err)
	}
	c.db = nil
}
