package recordapi

import "syscall"

// blockBytes is the unit of a volume's counts. Bsize is only the best size for a transfer, which is larger on Docker Desktop's mounts.
func blockBytes(s *syscall.Statfs_t) uint64 { return uint64(s.Frsize) }
