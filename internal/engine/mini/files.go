package mini

import (
	"cmp"
	"errors"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/server/cluster"
)

// files is where the nodes of a cluster keep their data: in a data directory, or in files that end with the cluster.
type files struct {
	dir     string           // "" when the files have no names
	unnamed *datadir.Unnamed // nil when they have
	data    *datadir.Dir     // nil when the files are removed with the cluster
	close   func() error
	// diskFailed is called with the first error of the data directory's real disk.
	diskFailed func(error)
}

// temporaryFiles chooses the place of files that end with the cluster.
func temporaryFiles(clusterID string, onDisk bool, advice *slog.Logger) (f files, err error) {
	if !onDisk {
		f.unnamed = datadir.NewUnnamed(clusterID)
	}
	if f.unnamed == nil {
		f.dir, f.close, err = datadir.Temporary()
		return f, err
	}
	if f.unnamed.InMemory() {
		advice.Info("all records stay in memory: to write more than fits there, set TMPDIR to a directory on a disk")
	}
	f.close = f.unnamed.Close
	return f, nil
}

// storedFiles locks and checks the data directory of the options.
func storedFiles(o cluster.Options, advice *adviser, diskFailed func(error)) (files, error) {
	data, err := datadir.Open(datadir.Options{
		Path: o.DataDir, Controllers: o.Controllers, SafeCommits: o.SafeCommits, AcceptLoss: o.AcceptLoss,
		Warn: func(message string) { advice.Warn(message) }, Step: advice.reportStep,
	})
	if err != nil {
		return files{}, err
	}
	unlock := func() error {
		data.Close()
		return nil
	}
	return files{dir: o.DataDir, data: data, close: unlock, diskFailed: diskFailed}, nil
}

// path returns the path of a node's file. The first call creates a temporary one, so that it is never synced.
func (f *files) path(name string) (string, error) {
	if f.unnamed != nil {
		return f.unnamed.Path(name)
	}
	path := filepath.Join(f.dir, name)
	if _, err := os.Stat(path); f.data == nil && errors.Is(err, os.ErrNotExist) {
		return path, os.WriteFile(path, boltfile.Empty(), 0o600)
	}
	return path, nil
}

// place names the directory of the files for users.
func (f *files) place() string {
	if f.unnamed != nil {
		return cmp.Or(f.unnamed.Dir(), "memory")
	}
	return f.dir
}
