//go:build !windows && !linux

package process

import "syscall"

func (p *Instance) alive() bool { return syscall.Kill(-p.cmd.Process.Pid, 0) == nil }

func (p *Instance) signal(s syscall.Signal) {
	_ = syscall.Kill(-p.cmd.Process.Pid, s) // all may have ended
}
