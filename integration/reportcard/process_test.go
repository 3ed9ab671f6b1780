package reportcard_test

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"
)

// process is a running program of a client.
type process struct {
	in    io.WriteCloser
	kill  func() // and waits for the end
	ended chan struct{}

	mu    sync.Mutex
	lines map[string]string // by their first word, the value of a record
}

// start runs a program until its end or that of the test.
func start(t *testing.T, p program, args ...string) *process {
	t.Helper()
	args = append(p.command[1:len(p.command):len(p.command)], args...)
	cmd := exec.CommandContext(t.Context(), p.command[0], args...)
	cmd.Env, cmd.Stderr, cmd.WaitDelay = append(os.Environ(), p.env...), t.Output(), time.Second
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	running := &process{in: in, ended: make(chan struct{}), lines: map[string]string{}}
	running.kill = func() {
		_ = cmd.Process.Kill() // it may have ended
		<-running.ended
	}
	go func() {
		defer close(running.ended)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			value, outcome, _ := strings.Cut(lines.Text(), " ")
			running.mu.Lock()
			running.lines[value] = outcome
			running.mu.Unlock()
		}
		_ = cmd.Wait() // it may have been killed
	}()
	t.Cleanup(running.kill)
	return running
}

// get returns what the program has printed about a record.
func (p *process) get(value string) (outcome string, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	outcome, ok = p.lines[value]
	return outcome, ok
}

// count is the number of records that the program has printed.
func (p *process) count() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.lines)
}

// failure returns what the program has printed about one of the records that have failed, or "".
func (p *process) failure() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, outcome := range p.lines {
		if strings.HasPrefix(outcome, "failed") {
			return outcome
		}
	}
	return ""
}
