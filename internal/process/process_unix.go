//go:build !windows

package process

import (
	"os/exec"
	"strconv"
	"strings"
	"syscall"
)

// command prepares a process with a session of its own. So it has no terminal that could stop it.
func command(c Command) *exec.Cmd {
	args := c.Args
	if c.Line != "" {
		args = []string{"sh", "-c", c.Line}
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return cmd
}

// Freeze stops all processes of the instance until Thaw. They cannot notice it, except by the clock.
func (p *Instance) Freeze() { p.signal(syscall.SIGSTOP) }

// Thaw lets a frozen instance continue.
func (p *Instance) Thaw() { p.signal(syscall.SIGCONT) }

// Quote returns a word as the shell must get it.
func Quote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }

// letRun does nothing, because the command is running already.
func (p *Instance) letRun() (dismiss func()) { return func() {} }

// guardScript kills the process group and the session $0, unless it gets a line before its input ends.
const guardScript = `read line || { kill -KILL "-$0"; pkill -KILL -s "$0"; }`

// guard starts a shell that kills the instance if this process dies.
func (p *Instance) guard() (dismiss func()) {
	cmd := exec.Command("/bin/sh", "-c", guardScript, strconv.Itoa(p.cmd.Process.Pid))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	pipe, err := cmd.StdinPipe()
	if err != nil || cmd.Start() != nil {
		return func() {} // the instance runs without a guard
	}
	return func() {
		_, _ = pipe.Write([]byte("\n")) // if either fails, the guard has gone
		_ = cmd.Wait()
	}
}
