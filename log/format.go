package log

import (
	"errors"
	"fmt"
	"slices"

	bolt "go.etcd.io/bbolt"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

// The values of meta/format. Format 2 has a key for each aborted transaction, format 3 one for
// each partition. Format 4 adds the checksums of buckets.
const (
	oldestFormat = 2
	fileFormat   = 4
)

var fixedBuckets = []string{bucketMeta, bucketState, bucketUndo, bucketTrash}

// formatOf returns the format of a file that is not empty.
func formatOf(tx *bolt.Tx) (byte, error) {
	if slices.ContainsFunc(fixedBuckets, func(name string) bool { return tx.Bucket([]byte(name)) == nil }) {
		return 0, fmt.Errorf("%w: not a broker's file", ErrFormat)
	}
	v := tx.Bucket([]byte(bucketMeta)).Get([]byte(keyFormat))
	if len(v) != 1 || v[0] < oldestFormat || v[0] > fileFormat {
		return 0, fmt.Errorf("%w: format %v, this version reads %d to %d", ErrFormat, v, oldestFormat, fileFormat)
	}
	return v[0], nil
}

// prepareFile initialises a new file, or migrates an old one. This takes one transaction, so
// a process that is killed leaves the old format or the new one.
func prepareFile(tx *bolt.Tx) error {
	if k, _ := tx.Cursor().First(); k == nil {
		for _, name := range fixedBuckets {
			if _, err := tx.CreateBucket([]byte(name)); err != nil {
				return err
			}
		}
	} else if err := migrate(tx); err != nil {
		return err
	}
	m := tx.Bucket([]byte(bucketMeta))
	return errors.Join(m.Put([]byte(keyFormat), []byte{fileFormat}), m.Delete([]byte(keyClosed)))
}

// migrate converts the buckets of an older format. That makes the transaction a sync point.
func migrate(tx *bolt.Tx) error {
	if format, err := formatOf(tx); err != nil || format == fileFormat {
		return err
	}
	tx.DB().NoSync = false
	t := fileTx{tx: tx}
	state, lists := t.state(), map[string][]byte{}
	var err error
	for _, key := range t.stateKeys([]byte("p")) {
		if n := 2 + idBytes; len(key) > n && key[n-1] == stateAborted {
			lists[string(key[:n])] = append(lists[string(key[:n])], withMarker(state.Get(key), key[n:])...)
			err = errors.Join(err, state.Delete(key))
		}
	}
	for key, list := range lists {
		err = errors.Join(err, state.Put([]byte(key), list))
	}
	return errors.Join(err, t.clearUndo(), eachSummed(tx, boltfile.Seal))
}

// withMarker converts an aborted transaction of format 2, whose key ends with the offset of its
// marker. In later formats offset is empty.
func withMarker(value, offset []byte) []byte {
	return slices.Insert(slices.Clip(value), min(16, len(value)), offset...)
}

// eachSummed calls fn for the buckets that have checksums: state, undo, and all logs, also
// those in the trash.
func eachSummed(tx *bolt.Tx, fn func(*bolt.Bucket) error) error {
	return tx.ForEach(func(name []byte, b *bolt.Bucket) error {
		switch {
		case b == nil:
			return fmt.Errorf("%w: %q is not a bucket", ErrCorruptFile, name)
		case string(name) == bucketMeta:
			return nil
		case string(name) == bucketTrash:
			return b.ForEachBucket(func(number []byte) error {
				item := b.Bucket(number)
				return item.ForEachBucket(func(log []byte) error { return fn(item.Bucket(log)) })
			})
		}
		return fn(b)
	})
}
