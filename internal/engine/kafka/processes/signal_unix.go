//go:build unix

package processes

import "syscall"

// CanPause reports whether processes can be paused on this system.
const CanPause = true

const stop, pause, resume = syscall.SIGTERM, syscall.SIGSTOP, syscall.SIGCONT
