package boltfile

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"
)

// The functions in this file are for files that are intact, and that nobody has open.

// compactBytes bounds a transaction of [Compact].
const compactBytes = 16 << 20

// reader is a bbolt file that is open for reading.
type reader struct {
	*bolt.DB
	file *os.File
}

func openToRead(path string) (r reader, err error) {
	keepFile := func(name string, flag int, mode os.FileMode) (_ *os.File, err error) {
		r.file, err = os.OpenFile(name, flag, mode)
		return r.file, err
	}
	r.DB, err = bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true, Timeout: time.Second, OpenFile: keepFile})
	return r, err
}

func (r reader) Close() error {
	Unlock(r.file)
	return r.DB.Close()
}

// Touch opens a file for writing, and closes it. An empty file gets bbolt's first pages.
func Touch(path string) error {
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoFreelistSync: true})
	if err != nil {
		return err
	}
	return db.Close()
}

// Compact writes a synced copy of a file without its unused pages. Checksums and the number of the
// last commit stay the same.
func Compact(from, to string) (err error) {
	src, err := openToRead(from)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, src.Close()) }()
	dst, err := bolt.Open(to, 0o600, &bolt.Options{NoSync: true, Timeout: time.Second})
	if err != nil {
		return err
	}
	dst.AllocSize = 0                                                   // The copy ends with its pages.
	_ = src.View(func(tx *bolt.Tx) error { ReadAhead(tx); return nil }) // only advice
	return errors.Join(bolt.Compact(dst, src.DB, compactBytes), dst.Sync(), dst.Close())
}

// Usage returns how many bytes of a file's pages the last commit needs, and how many it does not.
func Usage(path string) (used, unused int64, err error) {
	free, pageSize, err := freePages(path)
	for _, isFree := range free {
		if isFree {
			unused += pageSize
		} else {
			used += pageSize
		}
	}
	return used, unused, err
}

// freePages reports for each page of a file whether the last commit can do without it.
func freePages(path string) (free []bool, pageSize int64, err error) {
	db, err := openToRead(path)
	if err != nil {
		return nil, 0, err
	}
	defer db.Close()
	pageSize = int64(db.Info().PageSize)
	err = db.View(func(tx *bolt.Tx) error {
		meta, intact := readMeta(db.file, int64(tx.ID()%2)*pageSize)
		w := walk{file: db.file, size: pageSize, used: make([]bool, tx.Size()/pageSize)}
		if intact {
			free = w.free(meta)
		}
		if free == nil {
			return fmt.Errorf("%w: its pages do not fit together", ErrDamaged)
		}
		return nil
	})
	return free, pageSize, err
}

// free is [freePages] for the commit that meta describes. It returns nil if the file is damaged.
func (w *walk) free(meta []byte) []bool {
	list := native.Uint64(meta[metaFreelistAt:])
	if list == math.MaxUint64 { // the list was not written, so all pages must be read
		if !w.tree(w.read(native.Uint64(meta[metaRootAt:])), nil, nil) {
			return nil
		}
		free := make([]bool, len(w.used))
		for id := firstDataPage; id < len(free); id++ {
			free[id] = !w.used[id]
		}
		return free
	}
	own := walk{file: w.file, size: w.size, used: slices.Clone(w.used)}
	if own.read(list) == nil || !w.freelist(list) {
		return nil
	}
	free := make([]bool, len(w.used))
	for id := range free {
		free[id] = w.used[id] && !own.used[id] // in the list, and not a page of the list itself
	}
	return free
}
