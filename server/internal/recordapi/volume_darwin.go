package recordapi

import "syscall"

// blockBytes is the unit of a volume's counts.
func blockBytes(s *syscall.Statfs_t) uint64 { return uint64(s.Bsize) }
