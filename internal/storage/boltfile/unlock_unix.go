//go:build unix

package boltfile

import (
	"os"

	"golang.org/x/sys/unix"
)

// Unlock releases the lock of a file that bbolt has opened for reading, before it is closed. bbolt
// only closes such a file. If this process is starting a child at that moment, the child has a copy
// of the descriptor, and would keep the lock until it executes its program.
func Unlock(file *os.File) {
	_ = unix.Flock(int(file.Fd()), unix.LOCK_UN) // closing the file is the fallback
}
