package cluster

import (
	"errors"
	"log/slog"
	"os"
	"sync"

	"github.com/minikafka/minikafka/internal/boltfile"
)

// memoryBudget is for the brokers' files of all clusters, since they share the machine.
var memoryBudget = &boltfile.Budget{Bytes: 256 << 20}

// memory holds the nodes' files in memory, as far as the budget allows. They need no disk, and
// disappear with the process.
type memory struct {
	cluster string // its id, which is part of the files' names
	advice  *slog.Logger

	mu    sync.Mutex
	files map[string]*boltfile.Memory
}

// newMemory returns nil if the operating system does not support it.
func newMemory(clusterID string, advice *slog.Logger) *memory {
	m := &memory{cluster: clusterID, advice: advice, files: map[string]*boltfile.Memory{}}
	path, err := m.path("probe")
	if err == nil {
		_, err = os.Stat(path) // needs /proc
	}
	if err = errors.Join(err, m.close()); err != nil {
		return nil
	}
	return m
}

// path returns a path by which the file can be opened, and creates the file if needed.
func (m *memory) path(name string) (string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.files[name] == nil {
		f, err := boltfile.NewMemory("minikafka-"+m.cluster+"-"+name, memoryBudget, func(err error) {
			m.advice.Warn("a large file stays in memory: set TMPDIR to a directory on a disk with room", "file", name, "error", err)
		})
		if err != nil {
			return "", err
		}
		m.files[name] = f
	}
	return m.files[name].Path(), nil
}

// file returns a file that path has created, or nil if m is nil.
func (m *memory) file(name string) *boltfile.Memory {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.files[name]
}

// close closes the files. No node may use them any more.
func (m *memory) close() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	var errs []error
	for _, f := range m.files {
		errs = append(errs, f.Close())
	}
	clear(m.files)
	return errors.Join(errs...)
}
