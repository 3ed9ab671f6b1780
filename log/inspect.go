package log

import (
	"cmp"
	"fmt"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

// Contents summarises a broker's file.
type Contents struct {
	// Commit is the number of the last commit; see Options.Commits.
	Commit uint64
	Logs   map[PartitionID]Progress
	// Values are those of [DB.SetValue].
	Values map[string]string
	// Ends are the log end offsets.
	Ends map[PartitionID]int64
}

// Progress is how far a replica has come: its last entry, and its log start offset.
type Progress struct {
	Term, Index uint64
	LogStart    int64
}

// Compare is positive if p is ahead of q, and negative if it is behind.
func (p Progress) Compare(q Progress) int {
	return cmp.Or(cmp.Compare(p.Term, q.Term), cmp.Compare(p.Index, q.Index), cmp.Compare(p.LogStart, q.LogStart))
}

// Inspect checks all of a broker's file without writing to it. It returns nil if the file
// is missing or empty. Its errors are those of [Open].
func Inspect(path string) (c *Contents, err error) {
	err = ViewFile(path, func(tx *bolt.Tx) error {
		format, err := formatOf(tx)
		if err != nil {
			return err
		}
		if format == fileFormat {
			if err := eachSummed(tx, boltfile.Verify); err != nil {
				return err
			}
		}
		d := newDB(Options{Now: time.Now})
		if _, _, err := d.loadPartitions(tx); err != nil {
			return err
		}
		c = &Contents{tx.Bucket([]byte(bucketMeta)).Sequence(), map[PartitionID]Progress{}, map[string]string{}, map[PartitionID]int64{}}
		t := fileTx{tx: tx}
		for _, key := range t.stateKeys([]byte(stateValue)) {
			c.Values[string(key[len(stateValue):])] = string(t.state().Get(key))
		}
		for id, p := range d.parts {
			c.Logs[id] = Progress{p.tail.term, p.tail.index, p.meta.logStart}
			c.Ends[id] = p.tail.end
			v := view{c: tx.Bucket(p.name).Cursor(), first: p.meta.prevIndex + 1, last: p.tail.index}
			if err := v.walk(v.first, func(s *stored) (bool, error) { return true, s.check() }); err != nil {
				return p.wrap(err)
			}
		}
		return nil
	})
	return c, err
}

// check compares an entry's batch with its CRC and with the entry's header.
func (s *stored) check() error {
	if s.kind != KindBatch {
		return nil
	}
	b, rest, err := ParseBatch(s.data)
	if err != nil || len(rest) > 0 || b.BaseOffset != s.base || b.BaseOffset+int64(b.LastOffset) != s.last {
		return fmt.Errorf("%w: the batch at offset %d has a wrong header", ErrCorruptFile, s.base)
	}
	return b.checkStored()
}

// checkStored returns ErrCorruptFile if the CRC of a batch from the file is wrong.
func (b *Batch) checkStored() error {
	if !b.ValidCRC() {
		return fmt.Errorf("%w: the batch at offset %d has a wrong checksum", ErrCorruptFile, b.BaseOffset)
	}
	return nil
}
