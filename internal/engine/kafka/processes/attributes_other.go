//go:build !linux

package processes

import "syscall"

// attributes are none: on Ctrl-C children end with this process, but if it is killed, they stay.
func attributes() *syscall.SysProcAttr { return nil }
