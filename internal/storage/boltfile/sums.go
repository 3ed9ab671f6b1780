// Package boltfile adds to bbolt what the files of brokers and controllers need to notice
// damage: checksums of buckets, a check of pages, and numbered commits. It also reads what is left in a
// damaged file.
//
// A bucket's checksum is the sum of the CRCs of its items, so it also shows a missing item.
// It is kept as the bucket's sequence, which bbolt writes with each change anyway.
package boltfile

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"

	bolt "go.etcd.io/bbolt"
)

// ErrDamaged is log.ErrCorruptFile.
var ErrDamaged = errors.New("log: file is damaged")

// nestedBytes is how much of each value in a nested bucket the checksum covers. These values
// are large batches, which have a CRC of their own and are deleted unread.
const nestedBytes = 128

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Put sets a key and updates the bucket's checksum.
func Put(b *bolt.Bucket, key, value []byte) error {
	return Change(b, key, func() error { return b.Put(key, value) })
}

// Delete deletes a value or a nested bucket, if there is one, and updates the bucket's checksum.
func Delete(b *bolt.Bucket, key []byte) error {
	return Change(b, key, func() error {
		if b.Bucket(key) != nil {
			return b.DeleteBucket(key)
		}
		return b.Delete(key)
	})
}

// Change calls change, which may only change the item with this key, and updates the
// bucket's checksum.
func Change(b *bolt.Bucket, key []byte, change func() error) error {
	c := b.Cursor()
	current := func() uint64 {
		if k, v := c.Seek(key); bytes.Equal(k, key) {
			return crc(b, k, v)
		}
		return 0
	}
	before := current()
	if err := change(); err != nil {
		return err
	}
	return b.SetSequence(b.Sequence() - before + current())
}

// Seal gives a bucket of an older format its checksum.
func Seal(b *bolt.Bucket) error { return b.SetSequence(sum(b)) }

// Verify compares a bucket with its checksum.
func Verify(b *bolt.Bucket) error {
	if sum(b) != b.Sequence() {
		return fmt.Errorf("%w: a bucket has a wrong checksum", ErrDamaged)
	}
	return nil
}

func sum(b *bolt.Bucket) (total uint64) {
	c := b.Cursor()
	for k, v := c.First(); k != nil; k, v = c.Next() {
		total += crc(b, k, v)
	}
	return total
}

// crc returns the checksum of one item. It includes where the key ends.
func crc(b *bolt.Bucket, key, value []byte) uint64 {
	n := addCRC(0, key, value)
	if value == nil && b.Bucket(key) != nil {
		c := b.Bucket(key).Cursor()
		for k, v := c.First(); k != nil; k, v = c.Next() {
			n = addNestedCRC(n, k, v)
		}
	}
	return uint64(n)
}

func addCRC(n uint32, key, value []byte) uint32 {
	return crc32.Update(crc32.Update(n+uint32(len(key)), castagnoli, key), castagnoli, value)
}

func addNestedCRC(n uint32, key, value []byte) uint32 {
	return addCRC(n, key, value[:min(len(value), nestedBytes)])
}
