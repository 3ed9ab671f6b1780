package datadir

import (
	"math"
	"os"
	"path/filepath"
	"time"
)

// SyncTime measures how long a sync takes in the data directory of a running cluster. It returns 0 if it cannot.
func SyncTime(dir string) time.Duration {
	// The reserve has only zeros, so another zero changes nothing, and a kill leaves no file behind.
	file, err := os.OpenFile(filepath.Join(dir, reserveFile), os.O_WRONLY, 0)
	if err != nil {
		return 0
	}
	defer file.Close()
	const tries = 5 // The fastest counts, because a busy moment does not make a slow disk.
	fastest := time.Duration(math.MaxInt64)
	for range tries {
		began := time.Now()
		if _, err := file.WriteAt([]byte{0}, 0); err != nil || file.Sync() != nil {
			return 0
		}
		fastest = min(fastest, time.Since(began))
	}
	return fastest
}
