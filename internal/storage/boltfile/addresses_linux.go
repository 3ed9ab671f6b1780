package boltfile

import "golang.org/x/sys/unix"

// AddressSpaceIsLimited reports whether mapping a file counts against a limit, as under ulimit -v.
func AddressSpaceIsLimited() bool {
	var limit unix.Rlimit
	return unix.Getrlimit(unix.RLIMIT_AS, &limit) == nil && limit.Cur != unix.RLIM_INFINITY
}
