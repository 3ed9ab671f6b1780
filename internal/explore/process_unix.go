//go:build !windows

package explore

import "syscall"

func shell(line string) []string { return []string{"sh", "-c", line} }

func ownGroup() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

func (p *process) signal(s syscall.Signal) {
	_ = syscall.Kill(-p.cmd.Process.Pid, s) // all may have ended
}
