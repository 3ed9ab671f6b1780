package log

import (
	"time"

	bolt "go.etcd.io/bbolt"
)

// Extent is which offsets a log has, and in which epochs they were written.
type Extent struct {
	Start, End    int64
	HighWatermark int64
	Epochs        []EpochStart
}

// Extent returns the extent of the log.
func (p *Partition) Extent() Extent {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return Extent{p.meta.logStart, p.tail.end, p.clampedHW(), p.epochs}
}

// Extents returns the extents of all logs.
func (d *DB) Extents() map[PartitionID]Extent {
	all := map[PartitionID]Extent{}
	for _, p := range d.all() {
		all[p.id] = p.Extent()
	}
	return all
}

// Extents is [DB.Extents] for a closed file. It does not write to it.
func Extents(path string) (all map[PartitionID]Extent, err error) {
	err = viewLogs(path, func(d *DB) { all = d.Extents() })
	return all, err
}

// ViewPartition calls look with a log of a closed file, if the file has that log. look may only read it.
func ViewPartition(path string, id PartitionID, look func(*Partition)) error {
	return viewLogs(path, func(d *DB) {
		if p := d.parts[id]; p != nil {
			look(p)
		}
	})
}

func viewLogs(path string, look func(*DB)) error {
	return ViewFile(path, func(tx *bolt.Tx) error {
		d := newDB(Options{Now: time.Now})
		d.bolt = tx.DB()
		_, _, err := d.loadPartitions(tx)
		if err == nil {
			look(d)
		}
		return err
	})
}
