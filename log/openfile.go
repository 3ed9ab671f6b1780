package log

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

// lockWait is how long opening waits for another process to close the file.
const lockWait = 100 * time.Millisecond

// allocBytes is how much the file grows at a time.
const allocBytes = 16 << 20

// keyClosed is in the bucket meta while the file is closed and its freelist is valid.
const keyClosed = "closed"

// OpenFile opens or creates a bbolt file. A damaged file is ErrCorruptFile. If bbolt
// panics later, file can still be closed.
//
// The freelist is not written with each commit, because it grows with all that was ever
// deleted: after 260 MB were trimmed, an append took 1 ms of CPU time with it and
// 0.03 ms without. A DB writes it once, when it is closed (by Close, Crash and
// PowerOff). So only the file of a process that died has to be read when it is opened.
func OpenFile(path string) (b *bolt.DB, file *os.File, err error) {
	if err := readFile(path, checkUnclosed); err != nil {
		return nil, nil, err
	}
	return openChecked(path)
}

// openChecked is [OpenFile] for a file whose pages are known to be intact.
func openChecked(path string) (b *bolt.DB, file *os.File, err error) {
	before, missing := os.Lstat(path)
	b, file, err = openBolt(path, &bolt.Options{
		NoGrowSync:      true, // Synced commits turn this off; see boltfile.Commits.
		NoFreelistSync:  true,
		NoStatistics:    true,
		FreelistType:    bolt.FreelistMapType,
		InitialMmapSize: initialMmapBytes(),
	})
	if err != nil {
		switch { // On a full disk, bbolt leaves a part of a new file, which the next start would call damaged.
		case errors.Is(err, bolterrors.ErrTimeout): // The file is another process's.
		case errors.Is(missing, os.ErrNotExist):
			_ = os.Remove(path)
		case missing == nil && before.Size() == 0:
			_ = os.Truncate(path, 0)
		}
		return nil, nil, openError(path, err)
	}
	b.AllocSize = allocBytes
	return b, file, nil
}

// checkUnclosed checks the pages of a file whose process died. bbolt reads them all to find the
// free ones, in a goroutine of its own, where a panic ends the process. Of a closed file it
// reads only their list.
func checkUnclosed(tx *bolt.Tx, file *os.File) error {
	if m := tx.Bucket([]byte(bucketMeta)); m != nil && m.Get([]byte(keyClosed)) != nil {
		return boltfile.CheckFreelist(tx, file)
	}
	return boltfile.CheckPages(tx, file)
}

// ViewFile checks the pages of a bbolt file and then calls fn, unless the file is missing or has
// no buckets. It writes nothing. A panic of fn is ErrCorruptFile.
func ViewFile(path string, fn func(*bolt.Tx) error) error {
	return readFile(path, func(tx *bolt.Tx, file *os.File) error {
		if err := boltfile.CheckPages(tx, file); err != nil {
			return err
		}
		if k, _ := tx.Cursor().First(); k == nil {
			return nil
		}
		return fn(tx)
	})
}

// readFile opens a file for reading and calls fn, unless the file is missing or empty.
func readFile(path string, fn func(*bolt.Tx, *os.File) error) error {
	if info, err := os.Stat(path); errors.Is(err, os.ErrNotExist) || (err == nil && info.Size() == 0) {
		return nil
	}
	b, file, err := openBolt(path, &bolt.Options{ReadOnly: true})
	if err != nil {
		return openError(path, err)
	}
	err = guard(func() error {
		return b.View(func(tx *bolt.Tx) error {
			if info, err := file.Stat(); err != nil || info.Size() < tx.Size() {
				return errors.Join(err, fmt.Errorf("%w: the file is shorter than %d bytes", ErrCorruptFile, tx.Size()))
			}
			boltfile.ReadAhead(tx)
			return fn(tx, file)
		})
	})
	boltfile.Unlock(file)
	return openError(path, errors.Join(err, b.Close()))
}

// openBolt is bolt.Open, which may panic.
func openBolt(path string, o *bolt.Options) (b *bolt.DB, file *os.File, err error) {
	o.Timeout = lockWait
	o.OpenFile = func(name string, flag int, mode os.FileMode) (_ *os.File, err error) {
		file, err = os.OpenFile(name, flag, mode)
		return file, err
	}
	err = guard(func() (err error) {
		b, err = bolt.Open(path, 0o600, o)
		return err
	})
	if errors.Is(err, errPanic) {
		_ = file.Close()
	}
	return b, file, err
}

// initialMmapBytes returns the address space reserved for the file, so that growing it
// seldom has to wait for readers. It costs no memory, but on Windows the file would grow
// to that size.
func initialMmapBytes() int {
	if strconv.IntSize < 64 || runtime.GOOS == "windows" || boltfile.AddressSpaceIsLimited() {
		return 1 << 20
	}
	return 1 << 30
}

// openError translates bbolt's errors and adds the path.
func openError(path string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, bolterrors.ErrTimeout):
		err = ErrInUse
	case errors.Is(err, syscall.ENOMEM):
		err = fmt.Errorf("%w: the file must fit into the address space, so raise ulimit -v", err)
	case errors.Is(err, bolterrors.ErrVersionMismatch):
		err = fmt.Errorf("%w: %w", ErrFormat, err)
	case errors.Is(err, bolterrors.ErrInvalid), errors.Is(err, bolterrors.ErrChecksum),
		strings.Contains(err.Error(), "file size too small"): // it has no name
		err = fmt.Errorf("%w: %w", ErrCorruptFile, err)
	}
	return fmt.Errorf("log: opening %s: %w", path, err)
}
