package boltfile

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// HasRoom reports whether a file's disk has ample room for a copy of it.
func HasRoom(path string) bool {
	var disk unix.Statfs_t
	info, err := os.Stat(path)
	if err != nil || unix.Statfs(path, &disk) != nil {
		return false
	}
	return disk.Bavail*uint64(disk.Frsize) >= 2*uint64(info.Size()) // Bsize is not the unit of Bavail.
}

// PunchHoles gives the blocks of a file's unused pages back to the file system, if that supports it. It leaves out
// holes below minBytes. It works on a full disk. The file must be intact, and nobody may have it open.
func PunchHoles(path string, minBytes int64) error {
	free, pageSize, err := freePages(path)
	if err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	// After a power cut the file must not go back to a commit that needs these pages.
	if err := file.Sync(); err != nil {
		return err
	}
	// A commit that has filled the disk leaves pages behind the last one.
	if err := file.Truncate(int64(len(free)) * pageSize); err != nil {
		return err
	}
	for first := 0; first < len(free); first++ {
		end := first
		for end < len(free) && free[end] {
			end++
		}
		if end == first || int64(end-first)*pageSize < minBytes {
			first = end
			continue
		}
		const mode = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_KEEP_SIZE
		err := unix.Fallocate(int(file.Fd()), mode, int64(first)*pageSize, int64(end-first)*pageSize)
		if errors.Is(err, errors.ErrUnsupported) {
			return nil
		}
		if err != nil {
			return err
		}
		first = end
	}
	return nil
}
