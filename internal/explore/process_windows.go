package explore

import (
	"os/exec"
	"strconv"
	"syscall"
)

func shell(line string) []string { return []string{"cmd", "/C", line} }

func ownGroup() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}

// signal kills, as Windows has no SIGTERM. The handle keeps the id from passing to another process.
func (p *process) signal(syscall.Signal) {
	_ = p.cmd.Process.WithHandle(func(uintptr) {
		_ = exec.Command("taskkill", "/T", "/F", "/PID", strconv.Itoa(p.cmd.Process.Pid)).Run() // all may have ended
	})
}
