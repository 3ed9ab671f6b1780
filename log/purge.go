package log

import (
	"cmp"
	"time"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

// purgeSteps is how many steps of the eraser share a commit when no appends can be delayed.
const purgeSteps = 64

// Purge deletes the logs of a closed file for which keep returns false, and erases all deleted
// logs and trimmed entries. Their pages are then unused. The file is synced.
func Purge(path string, commits *boltfile.Commits, keep func(PartitionID) bool) error {
	d := newDB(Options{Now: time.Now, Commits: commits})
	d.eraser.stepsPerCommit = purgeSteps
	err := d.open(path)
	if err != nil {
		return err
	}
	for _, id := range d.Partitions() {
		if err == nil && !keep(id) {
			err = d.Delete(id)
		}
	}
	if err == nil {
		err = d.Sync() // the eraser keeps what the last sync needs
	}
	d.eraser.wait()
	return cmp.Or(err, d.eraser.failure(), d.Close())
}
