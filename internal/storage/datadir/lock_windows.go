package datadir

import (
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/windows"

	"github.com/minikafka/minikafka/server/cluster"
)

// lock locks a directory until unlock is called or the process ends. unlock is never nil.
func lock(dir string) (unlock func(), err error) {
	f, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_RDWR|os.O_CREATE|windows.FILE_FLAG_DELETE_ON_CLOSE, 0o600)
	if errors.Is(err, windows.ERROR_SHARING_VIOLATION) {
		err = cluster.ErrInUse
	}
	return func() { _ = f.Close() }, err
}

// writable returns an error if the process may not create files in a directory. Only an attempt shows that.
func writable(dir string) error {
	f, err := os.CreateTemp(dir, "probe")
	if err == nil {
		_ = f.Close()
		_ = os.Remove(f.Name())
	}
	if errors.Is(err, os.ErrPermission) || errors.Is(err, windows.ERROR_WRITE_PROTECT) {
		return err
	}
	return nil
}
