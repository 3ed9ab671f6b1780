//go:build !windows

package process

import (
	"os"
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

// killSession kills the process group and the session $0.
const killSession = `kill -KILL "-$0"; pkill -KILL -s "$0"`

// killTree kills the process $0 and its descendants. Each is stopped first, so that it starts no further ones.
const killTree = `end() {
	kill -STOP "$1" || return
	for child in $(cat /proc/"$1"/task/*/children || pgrep -P "$1"); do end "$child"; done
	kill -KILL "$1"
}
end "$0"`

// guard kills the instance if this process dies.
func (p *Instance) guard() (dismiss func()) { return runAtDeath(killSession, p.cmd.Process) }

// Guard kills a child and its descendants if this process dies before it calls dismiss. It is for a child that keeps
// the terminal, and so cannot have a session of its own as with [Start].
func Guard(child *os.Process) (dismiss func()) { return runAtDeath(killTree, child) }

// runAtDeath starts a shell that waits for a line from dismiss. If its input ends instead, this process has died, and
// the shell runs the script with the child's id in $0.
func runAtDeath(script string, child *os.Process) (dismiss func()) {
	cmd := exec.Command("/bin/sh", "-c", "read line && exit; "+script, strconv.Itoa(child.Pid))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	pipe, err := cmd.StdinPipe()
	if err != nil || cmd.Start() != nil {
		return func() {} // the child runs without a guard
	}
	return func() {
		_, _ = pipe.Write([]byte("\n")) // if either fails, the guard has gone
		_ = cmd.Wait()
	}
}
