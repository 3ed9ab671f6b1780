package boltfile

import (
	bolt "go.etcd.io/bbolt"
	"golang.org/x/sys/unix"
)

// readAheadBytes is the size of a file from which on ReadAhead is worth a system call.
const readAheadBytes = 16 << 20

// ReadAhead lets the system read more than one page at a time, as logs are read in order. bbolt
// turns that off whenever it maps the file. The transaction must be read-only.
func ReadAhead(tx *bolt.Tx) {
	if tx.Size() >= readAheadBytes {
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, tx.DB().Info().Data, uintptr(tx.Size()), unix.MADV_NORMAL) // only advice
	}
}
