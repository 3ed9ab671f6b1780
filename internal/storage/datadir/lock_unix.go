//go:build unix

package datadir

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"

	"github.com/minikafka/minikafka/server/cluster"
)

// lock locks a directory until unlock is called or the process ends. unlock is never nil.
func lock(dir string) (unlock func(), err error) {
	f, err := os.Open(dir)
	if err == nil {
		err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	}
	if errors.Is(err, unix.EWOULDBLOCK) {
		err = cluster.ErrInUse
	}
	if err != nil {
		_ = f.Close()
		return func() {}, err
	}
	// Close alone leaves the lock to a child process that is being started.
	return func() { _, _ = unix.Flock(int(f.Fd()), unix.LOCK_UN), f.Close() }, nil
}

// writable returns an error if the process may not create files in a directory.
func writable(dir string) error {
	err := unix.Access(dir, unix.W_OK)
	if errors.Is(err, unix.EROFS) || errors.Is(err, os.ErrPermission) {
		return err
	}
	return nil // the file system may not know
}
