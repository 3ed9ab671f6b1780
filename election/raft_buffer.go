package election

import (
	"errors"

	bolt "go.etcd.io/bbolt"
)

// bufferChanges is the number of changes of a temporary file that share a commit.
const bufferChanges = 64

// buffer holds the latest changes of a temporary file in an open transaction. Most tests end before it is full.
//
// If a commit fails, as on a full disk, only the change that asked for it fails. The earlier ones are repeated in a new
// transaction, because raft panics if it cannot read an entry that it has stored.
type buffer struct {
	db      *bolt.DB
	changes []func(*bolt.Tx) error // since the last commit
	tx      *bolt.Tx               // has all of the changes, or is nil
}

// use calls fn with a transaction that has all changes.
func (b *buffer) use(fn func(*bolt.Tx) error) (err error) {
	if b.tx != nil {
		return fn(b.tx)
	}
	if b.tx, err = b.db.Begin(true); err != nil {
		return err
	}
	for _, change := range b.changes {
		if err := change(b.tx); err != nil {
			return errors.Join(err, b.rollback())
		}
	}
	return fn(b.tx)
}

// update makes a change. It commits the buffer if that is full, or if now is set.
func (b *buffer) update(change func(*bolt.Tx) error, now bool) error {
	if err := b.use(change); err != nil {
		return errors.Join(err, b.rollback())
	}
	if now || len(b.changes)+1 == bufferChanges {
		return b.commit()
	}
	b.changes = append(b.changes, change)
	return nil
}

func (b *buffer) commit() error {
	err := b.use((*bolt.Tx).Commit)
	b.tx = nil
	if err == nil {
		b.changes = nil
	}
	return err
}

// rollback ends the transaction, but keeps the list of changes.
func (b *buffer) rollback() error {
	tx := b.tx
	if tx == nil {
		return nil
	}
	b.tx = nil
	return tx.Rollback()
}

// close commits the changes, unless they are to be discarded.
func (b *buffer) close(discard bool) error {
	if discard || len(b.changes) == 0 {
		return b.rollback()
	}
	return b.commit()
}
