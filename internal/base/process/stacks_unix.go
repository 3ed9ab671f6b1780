//go:build unix

package process

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// StacksEnv makes Python print its stacks for [Instance.AskForStacks].
const StacksEnv = "PYTHONFAULTHANDLER=1"

// AskForStacks makes each process in Go, Python or Java print the stacks of its threads. It ends all processes but a JVM.
func (p *Instance) AskForStacks() {
	for _, m := range p.members() {
		switch nameOf(m.pid) { // A process may have ended meanwhile.
		case "go": // Its stacks would mix with those of the program that it runs.
		case "java":
			_ = syscall.Kill(m.pid, syscall.SIGQUIT)
		default:
			_ = syscall.Kill(m.pid, syscall.SIGABRT)
		}
	}
}

// nameOf returns the name of the program that a process runs, or "" if it has ended.
func nameOf(pid int) string {
	if hasProc {
		name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
		return strings.TrimSpace(string(name))
	}
	path, _ := systemPS.ask("-o", "comm=", "-p", fmt.Sprint(pid))
	return filepath.Base(strings.TrimSpace(path))
}
