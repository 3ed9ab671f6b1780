package processes

import (
	"os/exec"
	"runtime"
	"sync"
)

// Starter starts processes that on Linux end with this one, even if it is killed. They are all started from one thread that lives
// until Close: Linux kills a child when the thread that started it ends, and Go ends threads as it likes.
type Starter struct {
	forks chan func()
	once  sync.Once
}

// NewStarter returns a Starter. Close it when its processes have ended.
func NewStarter() *Starter {
	s := &Starter{forks: make(chan func())}
	go func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		for f := range s.forks {
			f()
		}
	}()
	return s
}

// Start starts a command that has not been started.
func (s *Starter) Start(cmd *exec.Cmd) error {
	cmd.SysProcAttr = attributes()
	done := make(chan error)
	s.forks <- func() { done <- cmd.Start() }
	return <-done
}

// Close ends the thread, and with it all processes that still run.
func (s *Starter) Close() { s.once.Do(func() { close(s.forks) }) }
