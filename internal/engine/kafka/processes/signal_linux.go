package processes

import "syscall"

// attributes put a child into a process group of its own, so that Ctrl-C reaches only this process, and let the kernel kill
// the child when the thread that started it ends.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
