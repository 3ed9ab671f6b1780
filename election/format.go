package election

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	bolt "go.etcd.io/bbolt"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
	"github.com/minikafka/minikafka/log"
)

// The values of meta/format.
const (
	formatValueCRCs = "2" // each value ends with a CRC of key and value
	formatUnchecked = "3"
	fileFormat      = "4" // each bucket has a checksum
)

var (
	keyFormat     = []byte("format")
	keyController = []byte("controller")
	dataBuckets   = [][]byte{bucketLog, bucketStable, bucketSnapshot}
)

// checkFormat returns the format of a file that is not empty, and verifies its checksums.
func checkFormat(tx *bolt.Tx) (format string, err error) {
	meta := tx.Bucket(bucketMeta)
	if meta == nil || meta.Get(keyController) == nil || slices.ContainsFunc(dataBuckets, func(name []byte) bool { return tx.Bucket(name) == nil }) {
		return "", fmt.Errorf("%w: not a controller's file", log.ErrFormat)
	}
	format = string(meta.Get(keyFormat))
	for i := 0; i < len(dataBuckets) && err == nil; i++ {
		switch b := tx.Bucket(dataBuckets[i]); format {
		case fileFormat:
			err = boltfile.Verify(b)
		case formatValueCRCs:
			err = b.ForEach(checkValueCRC)
		case formatUnchecked:
		default:
			err = fmt.Errorf("%w: format %q, this version reads %s to %s", log.ErrFormat, format, formatValueCRCs, fileFormat)
		}
	}
	return format, err
}

func checkValueCRC(key, value []byte) error {
	crc := crc32.Checksum(slices.Concat(key, plain(formatValueCRCs, value)), crc32.MakeTable(crc32.Castagnoli))
	if !bytes.HasSuffix(value, binary.BigEndian.AppendUint32(nil, crc)) {
		return fmt.Errorf("%w: a value has a wrong checksum", log.ErrCorruptFile)
	}
	return nil
}

// plain returns a value of any format as the current format has it.
func plain(format string, value []byte) []byte {
	if format == formatValueCRCs {
		return value[:max(0, len(value)-crc32.Size)]
	}
	return value
}

// create formats an empty file.
func create(tx *bolt.Tx) error {
	for _, name := range append([][]byte{bucketMeta}, dataBuckets...) {
		if _, err := tx.CreateBucket(name); err != nil {
			return err
		}
	}
	meta := tx.Bucket(bucketMeta)
	return errors.Join(meta.Put(keyFormat, []byte(fileFormat)), meta.Put(keyController, []byte{1}))
}

// migrate converts a file of an older format, in one transaction that is synced.
func migrate(tx *bolt.Tx) error {
	format, err := checkFormat(tx)
	if err != nil || format == fileFormat {
		return err
	}
	tx.DB().NoSync = false
	for _, name := range dataBuckets {
		b := tx.Bucket(name)
		c := b.Cursor()
		for k, v := c.First(); k != nil; k, v = c.Next() {
			err = errors.Join(err, b.Put(k, bytes.Clone(plain(format, v))))
			c.Seek(k) // a change invalidates the cursor
		}
		err = errors.Join(err, boltfile.Seal(b))
	}
	return errors.Join(err, tx.Bucket(bucketMeta).Put(keyFormat, []byte(fileFormat)))
}
