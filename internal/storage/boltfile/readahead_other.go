//go:build !linux

package boltfile

import bolt "go.etcd.io/bbolt"

// ReadAhead does nothing on this system.
func ReadAhead(*bolt.Tx) {}
