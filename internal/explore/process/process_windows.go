package process

import (
	"os/exec"
	"strconv"
	"syscall"
)

func command(c Command) *exec.Cmd {
	attributes := &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
	args := c.Args
	if c.Line != "" {
		// cmd has its own rules for quotes. With /S it removes the outer ones, and leaves the rest alone.
		args = []string{"cmd"}
		attributes.CmdLine = `cmd /S /C "` + c.Line + `"`
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.SysProcAttr = attributes
	return cmd
}

func (p *Instance) guard() (dismiss func()) { return func() {} }

// alive reports whether children are known to outlive the command. taskkill ends them together.
func (p *Instance) alive() bool { return false }

// signal kills, as Windows has no SIGTERM. The handle keeps the id from passing to another process.
func (p *Instance) signal(syscall.Signal) {
	_ = p.cmd.Process.WithHandle(func(uintptr) {
		_ = exec.Command("taskkill", "/T", "/F", "/PID", strconv.Itoa(p.cmd.Process.Pid)).Run() // all may have ended
	})
}
