//go:build !linux

package cluster

import (
	"errors"
	"log/slog"

	"github.com/minikafka/minikafka/internal/boltfile"
)

// memory is for Linux alone; elsewhere files are in a temporary directory.
type memory struct{}

func newMemory(string, *slog.Logger) *memory { return nil }

func (m *memory) file(string) *boltfile.Memory { return nil }

func (m *memory) path(string) (string, error) { return "", errors.ErrUnsupported }

func (m *memory) close() error { return nil }
