//go:build linux || darwin

package recordapi

import (
	"syscall"
)

// volume returns the size of a file's volume and the free space on it, in bytes. Both are -1
// if unknown, as for a file in memory.
func volume(file string) (total, usable int64) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(file, &s); err != nil || s.Blocks == 0 {
		return -1, -1
	}
	size := int64(blockBytes(&s))
	return int64(s.Blocks) * size, int64(s.Bavail) * size
}
