package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/testkit/flawed"
	"github.com/minikafka/minikafka/internal/testkit/overlap"
	"github.com/minikafka/minikafka/internal/testkit/wine"
)

// asCommand makes the test binary be the command, or a careless producer.
const (
	asCommand  = "MINIKAFKA_TEST_AS_COMMAND"
	asProducer = "producer"
)

// As the first argument of the command, these make the test binary another program.
const (
	asParent  = "test-parent"  // it runs the command with the other arguments, and waits
	asService = "test-service" // it prints its brokers, produces, and stays
	asAdapter = "as-adapter"   // it is an adapter for the report card
)

func TestMain(m *testing.M) {
	switch os.Getenv(asCommand) {
	case "":
		overlap.Allow()
		os.Exit(m.Run())
	case asProducer:
		os.Exit(flawed.Produce(os.Args[1], os.Args[2:]))
	}
	switch {
	case len(os.Args) > 1 && os.Args[1] == asParent:
		child := exec.Command(os.Args[0], os.Args[2:]...)
		child.Stdout, child.Stderr = os.Stdout, os.Stderr
		_ = child.Run() // the test kills this process first
	case len(os.Args) == 5 && os.Args[1] == asAdapter:
		os.Exit(flawed.Adapt(os.Args[2], os.Args[3], os.Args[4]))
	case len(os.Args) > 2 && os.Args[1] == asService:
		fmt.Fprintln(os.Stdout, os.Getenv("KAFKA_BOOTSTRAP_SERVERS"))
		if code := flawed.Produce(os.Args[2], os.Args[3:]); code != 0 {
			os.Exit(code)
		}
		time.Sleep(5 * patience) // longer than bounded allows
	default:
		main()
	}
}

// patience is how long a process may take for one step.
const patience = 30 * time.Second

// place is the environment of some processes: nothing of it is shared with
// other tests.
type place struct {
	t    *testing.T
	dir  string // short, as socket paths are
	temp string
	env  []string // more variables
}

func newPlace(t *testing.T) *place {
	t.Helper()
	dir, err := os.MkdirTemp("", "mk")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	p := &place{t: t, dir: dir, temp: filepath.Join(dir, "tmp")}
	if err := os.Mkdir(p.temp, 0o700); err != nil {
		t.Fatal(err)
	}
	return p
}

func (p *place) command(args ...string) *exec.Cmd {
	p.t.Helper()
	exe, err := os.Executable()
	if err != nil {
		p.t.Fatal(err)
	}
	cmd := exec.CommandContext(p.t.Context(), exe, args...)
	cmd.WaitDelay = patience // if a process that it started is left behind
	cmd.Env = append(os.Environ(), asCommand+"=1", "XDG_RUNTIME_DIR="+p.dir, "TMPDIR="+p.temp, "TMP="+p.temp, controlEnv+"=")
	cmd.Env = append(cmd.Env, listenEnv+"=127.0.0.1:0") // A developer's own Kafka may run on port 9092.
	cmd.Env = append(cmd.Env, p.env...)
	return cmd
}

// run runs a command to its end.
func (p *place) run(args ...string) (code int, stdout, stderr string) {
	p.t.Helper()
	cmd := p.command(args...)
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	if err := cmd.Start(); err != nil {
		p.t.Fatal(err)
	}
	stop := bounded(cmd)
	defer stop()
	_ = cmd.Wait() // the exit code tells
	return cmd.ProcessState.ExitCode(), out.String(), errs.String()
}

// bounded has a process that takes too long print its goroutines and end, until
// the function it returns is called.
func bounded(cmd *exec.Cmd) (stop func() bool) {
	return time.AfterFunc(4*patience, func() { quit(cmd) }).Stop
}

// quit ends a process. It prints its goroutines first, except on Windows.
func quit(cmd *exec.Cmd) {
	if cmd.Process.Signal(syscall.SIGQUIT) != nil {
		_ = cmd.Process.Kill()
	}
}

// needUnix skips a test that needs sh or signals.
func needUnix(t *testing.T) {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("Windows has neither sh nor signals")
	}
}

// must runs a command that has to succeed, and returns what it printed.
func (p *place) must(args ...string) string {
	p.t.Helper()
	code, stdout, stderr := p.run(args...)
	if code != 0 || stderr != "" {
		p.t.Fatalf("minikafka %s: exit %d\n%s", strings.Join(args, " "), code, stderr)
	}
	return stdout
}

// served is a cluster in a process of its own.
type served struct {
	place     *place
	cmd       *exec.Cmd
	bootstrap string
	stdout    chan string // lines after the first; closed at the end
	stderr    *lockedBuffer
	stdin     io.Writer // for --stop-on-input, or nil
}

type lockedBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// serve starts a cluster, and returns when clients can connect.
func (p *place) serve(args ...string) *served {
	p.t.Helper()
	return p.start(p.command(append([]string{"serve"}, args...)...))
}

// start starts a process that prints the bootstrap list of a cluster.
func (p *place) start(cmd *exec.Cmd) *served {
	p.t.Helper()
	s := &served{place: p, cmd: cmd, stdout: make(chan string, 100), stderr: &lockedBuffer{}}
	out, err := s.cmd.StdoutPipe()
	if err != nil {
		p.t.Fatal(err)
	}
	s.launch()
	go func() {
		defer close(s.stdout)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			s.stdout <- lines.Text()
		}
	}()
	select {
	case line, ok := <-s.stdout:
		if !ok {
			p.t.Fatalf("serve ended:\n%s", s.stderr)
		}
		s.bootstrap = line
	case <-time.After(patience):
		quit(s.cmd)
		_ = s.cmd.Wait()
		p.t.Fatalf("serve printed no bootstrap list:\n%s", s.stderr)
	}
	return s
}

// launch starts the process, and kills it at the end of the test.
func (s *served) launch() {
	t := s.place.t
	t.Helper()
	var err error
	if runtime.GOOS == "windows" && s.cmd.Args[1] == "serve" {
		s.cmd.Args = append(s.cmd.Args, "--stop-on-input")
		s.stdin, err = s.cmd.StdinPipe()
	}
	s.cmd.Stderr = s.stderr
	if err := errors.Join(err, s.cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = s.cmd.Process.Kill()
		_ = s.cmd.Wait()
	})
}

// signal sends a signal and waits for the end; it returns the exit code, -1
// when the signal ended the process. On Windows serve gets a line instead, and other commands are killed.
func (s *served) signal(sig syscall.Signal) int {
	s.place.t.Helper()
	var err error
	switch {
	case s.stdin != nil && sig != syscall.SIGKILL:
		_, err = fmt.Fprintln(s.stdin)
	case runtime.GOOS == "windows":
		err = s.cmd.Process.Kill()
	default:
		err = s.cmd.Process.Signal(sig)
	}
	if err != nil {
		s.place.t.Fatal(err)
	}
	stop := bounded(s.cmd)
	defer stop()
	_ = s.cmd.Wait()    // the exit code tells
	if wine.Running() { // the stand-in for a socket is a plain file, which no cluster replaces
		_ = os.Remove(filepath.Join(s.place.dir, "data", "control.sock"))
	}
	return s.cmd.ProcessState.ExitCode()
}
