//go:build unix

package main

import (
	"syscall"
	"testing"

	"github.com/minikafka/minikafka/internal/base/process"
)

// TestKilledRunLeavesNoProgram starts run as a shell starts a job, in a process group of its own. The kernel can then send
// SIGHUP, which the program's descendants ignore. That is a race, so there are several tries.
func TestKilledRunLeavesNoProgram(t *testing.T) {
	t.Parallel()
	// When SIGTERM comes back, run has finished starting the program.
	const program = `trap 'kill -KILL $PPID; wait' TERM; (trap '' HUP; sleep 600 & kill $PPID; wait) & wait`
	for try := 0; try < 10 && !t.Failed(); try++ {
		cmd := newPlace(t).command("run", "--brokers", "1", "sh", "-c", program)
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		leavesNoProcess(t, cmd)
		if code := process.ExitCode(cmd.ProcessState); code != 128+int(syscall.SIGKILL) {
			t.Errorf("run was not killed, but exited with %d", code)
		}
	}
}
