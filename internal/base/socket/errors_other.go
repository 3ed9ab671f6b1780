//go:build !windows

package socket

import "syscall"

var synonyms map[syscall.Errno][]syscall.Errno
