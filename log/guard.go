package log

import (
	"errors"
	"fmt"
	"runtime/debug"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

// errPanic is wrapped by errors that were panics.
var errPanic = errors.New("panic")

// guard returns panics and memory faults as ErrCorruptFile: bbolt causes them when the
// file is damaged.
func guard(fn func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %w: %v", ErrCorruptFile, errPanic, p)
		}
	}()
	return fn()
}

// view runs fn in a read-only transaction.
func (d *DB) view(fn func(tx *bolt.Tx) error) error {
	if err := d.flush(); err != nil {
		return err
	}
	begun := false
	err := guard(func() error {
		return d.bolt.View(func(tx *bolt.Tx) error {
			begun = true
			boltfile.ReadAhead(tx)
			return fn(tx)
		})
	})
	switch {
	case errors.Is(err, errPanic) && !begun:
		d.broken.Store(true)
	case errors.Is(err, bolterrors.ErrDatabaseNotOpen):
		return ErrClosed
	}
	return err
}

// update runs fn in a transaction that writes. Only the writer may call it.
func (d *DB) update(fn func(tx *bolt.Tx) error) error {
	if err := d.flush(); err != nil {
		return err
	}
	err := guard(func() (err error) {
		// Not bolt.Update: after a panic it looks for free pages in a goroutine of
		// its own, whose panic cannot be recovered from.
		tx, err := d.bolt.Begin(true)
		if err != nil {
			return err
		}
		done := false
		defer func() {
			if !done {
				err = errors.Join(err, tx.Rollback())
			}
		}()
		if err := fn(tx); err != nil {
			return err
		}
		err = d.opts.Commits.Commit(tx.Bucket([]byte(bucketMeta)))
		done = true
		return err
	})
	if errors.Is(err, errPanic) {
		d.broken.Store(true)
	}
	return err
}

// closeBolt closes the file, even if a panic has left bbolt unusable.
func (d *DB) closeBolt() error {
	if d.broken.Load() {
		return errors.Join(ErrCorruptFile, d.file.Close())
	}
	err := guard(d.bolt.Close)
	if errors.Is(err, errPanic) {
		_ = d.file.Close() // frees the lock
	}
	return err
}
