package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/minikafka/minikafka/internal/base/limits"
)

const (
	temporaryPrefix = "minikafka-"
	// temporaryFile marks a temporary directory. It holds the directory's name, so that a copy
	// is not temporary.
	temporaryFile = "temporary"
)

// ErrTemporaryDisk means that the real disk has lost records of a cluster without a data directory.
var ErrTemporaryDisk = errors.New("minikafka: the disk under the temporary files has failed")

// Temporary makes a directory that is locked until it is removed. It also removes those whose
// processes were killed. It prefers a disk to a temporary directory that is in memory.
func Temporary() (dir string, remove func() error, err error) {
	for _, parent := range append(diskDirs(), os.TempDir()) {
		removeAbandoned(parent)
		dir, err = os.MkdirTemp(parent, temporaryPrefix)
		if err == nil {
			break
		}
	}
	if err != nil {
		return "", nil, err
	}
	unlock, unlocked := lock(dir)
	remove = func() error {
		unlock()
		return os.RemoveAll(dir)
	}
	if unlocked == nil {
		if err := os.WriteFile(filepath.Join(dir, temporaryFile), []byte(filepath.Base(dir)), 0o600); err != nil {
			return "", nil, errors.Join(err, remove())
		}
	}
	return dir, remove, nil
}

// removeAbandoned ignores errors: a later start tries again.
func removeAbandoned(parent string) {
	entries, _ := os.ReadDir(parent)
	for _, e := range entries {
		if !e.IsDir() || !strings.HasPrefix(e.Name(), temporaryPrefix) {
			continue
		}
		dir := filepath.Join(parent, e.Name())
		if name, _ := limits.ReadSmallFile(filepath.Join(dir, temporaryFile)); string(name) != e.Name() {
			continue
		}
		if unlock, err := lock(dir); err == nil {
			unlock()
			_ = os.RemoveAll(dir)
		}
	}
}
