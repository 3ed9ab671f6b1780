//go:build !linux

package boltfile

import (
	"os"

	bolt "go.etcd.io/bbolt"
)

// Memory is a file in memory. Only Linux has them.
type Memory struct{}

// Begun does nothing.
func (*Memory) Begun(*bolt.Tx, *os.File) {}
