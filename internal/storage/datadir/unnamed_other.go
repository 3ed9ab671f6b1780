//go:build !linux || otherunix

package datadir

import (
	"errors"
	"os"
)

// Unnamed is for Linux alone. Elsewhere files are in a [Temporary] directory.
type Unnamed struct{}

// NewUnnamed returns nil.
func NewUnnamed(string) *Unnamed { return nil }

// InMemory is never called.
func (*Unnamed) InMemory() bool { return false }

// Dir is never called.
func (*Unnamed) Dir() string { return "" }

// Path is never called.
func (*Unnamed) Path(string) (string, error) { return "", errors.ErrUnsupported }

// Close is never called.
func (*Unnamed) Close() error { return nil }

func diskDirs() []string { return []string{os.TempDir()} }
