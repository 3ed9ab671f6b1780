//go:build !windows

package process

import (
	"fmt"
	"os"
	"os/exec"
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

// killSession kills the process group and the session $pid.
const killSession = `kill -KILL "-$pid"; pkill -KILL -s "$pid"`

// killTree kills the process $pid and its descendants. Each is stopped first, so that it starts no further ones. But if
// their process group is just becoming an orphan, that stop makes the kernel send SIGHUP to all of them. A parent may
// then die before its children are known, so the whole tree is listed beforehand.
const killTree = `children() {
	command -p cat /proc/"$1"/task/*/children || pgrep -P "$1"
}
tree() {
	echo "$1"
	for child in $(children "$1"); do tree "$child"; done
}
end() {
	kill -STOP "$1" || return
	for child in $(children "$1"); do end "$child"; done
	kill -KILL "$1"
}
for member in $(tree "$pid"); do end "$member"; done`

// startGuarded starts the instance, and kills it if this process dies.
func (p *Instance) startGuarded() (dismiss func(), err error) {
	return startWithGuard(p.cmd, killSession)
}

// StartGuarded starts a command, and kills it with its descendants if this process dies before it calls dismiss. It is
// for a command that keeps the terminal, and so cannot have a session of its own as with [Start].
func StartGuarded(cmd *exec.Cmd) (dismiss func(), err error) {
	return startWithGuard(cmd, killTree)
}

// startWithGuard starts the guard first, because that can take long on a busy machine. The command is unguarded only
// until this function returns, because its id is not known before it runs.
func startWithGuard(cmd *exec.Cmd, script string) (dismiss func(), err error) {
	watch, dismiss := startGuard(script)
	if err := cmd.Start(); err != nil {
		dismiss()
		return nil, err
	}
	watch(cmd.Process)
	return dismiss, nil
}

// startGuard starts a shell that reads a child's id from watch, and then waits for the end of its input. Unless dismiss
// has killed it before, that means that this process has died, and the shell runs the script.
func startGuard(script string) (watch func(*os.Process), dismiss func()) {
	cmd := exec.Command("/bin/sh", "-c", "read pid || exit; read nothing; "+script)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	pipe, err := cmd.StdinPipe()
	if err != nil || cmd.Start() != nil {
		return func(*os.Process) {}, func() {} // the child runs without a guard
	}
	// If one of these calls fails, the guard has gone.
	watch = func(child *os.Process) { _, _ = fmt.Fprintln(pipe, child.Pid) }
	dismiss = func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
	return watch, dismiss
}
