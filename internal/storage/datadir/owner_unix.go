//go:build unix

package datadir

import (
	"os"
	"syscall"
)

// inheritAccess gives a file the owner, group and mode of the file that it replaces, as far as the
// process and the file system allow that. Otherwise one start as root would lock the owner out.
func inheritAccess(path, replacedPath string) {
	replaced, err := os.Stat(replacedPath)
	if err != nil {
		return
	}
	stat, known := replaced.Sys().(*syscall.Stat_t)
	if known && os.Chown(path, int(stat.Uid), int(stat.Gid)) != nil {
		_ = os.Chown(path, -1, int(stat.Gid)) // Only root can give a file away.
	}
	_ = os.Chmod(path, replaced.Mode().Perm())
}
