//go:build unix

package command_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/testkit/flawed"
)

// explore gives these variables to a program.
const (
	runDirEnv = "MINIKAFKA_RUN_DIR"
	portEnv   = "MINIKAFKA_PORT"
)

// patience is the time after which a command counts as hung. It outlasts explore's own limits for a few runs.
const patience = 5 * time.Minute

func TestMain(m *testing.M) {
	switch filepath.Base(os.Args[0]) {
	case "shop":
		os.Exit(flawed.Produce("orders", os.Args[1:]))
	case "adapter":
		os.Exit(flawed.Adapt(os.Args[1], os.Args[2], os.Args[3]))
	case "producer":
		adaptProducer(os.Args[1])
		return
	case "program":
		runProgram(os.Args[1])
		return
	}
	if err := withCommands(func() { m.Run() }); err != nil {
		fail(err)
	}
}

func fail(why ...any) {
	fmt.Fprintln(os.Stderr, why...)
	os.Exit(1)
}

// withCommands calls run while the PATH has minikafka, and this binary under the names that TestMain knows. Build flags
// such as -race reach minikafka only through GOFLAGS.
func withCommands(run func()) error {
	bin, err := os.MkdirTemp("", "commands")
	if err != nil {
		return err
	}
	defer os.RemoveAll(bin)
	if out, err := exec.Command("go", "build", "-C", "../..", "-o", bin, "./cmd/minikafka").CombinedOutput(); err != nil {
		return fmt.Errorf("build minikafka: %w\n%s", err, out)
	}
	self, err := os.Executable()
	for _, name := range []string{"shop", "adapter", "producer", "program"} {
		err = errors.Join(err, os.Symlink(self, filepath.Join(bin, name)))
	}
	if err := errors.Join(err, os.Setenv("PATH", bin+":"+os.Getenv("PATH"))); err != nil {
		return err
	}
	run()
	return nil
}

// shell runs command lines in a directory of their own, which is also first on their PATH.
type shell struct {
	t   *testing.T
	dir string
}

func newShell(t *testing.T) shell {
	t.Helper()
	dir, err := os.MkdirTemp("", "mk") // The path of t.TempDir is too long for a socket.
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return shell{t, dir}
}

// slots limits the commands of all tests together, so that the load does not grow with -parallel.
var slots = make(chan struct{}, 12)

// expect runs a line, and checks its exit code and output.
func (s shell) expect(line string, code int, patterns ...string) {
	s.t.Helper()
	slots <- struct{}{}
	defer func() { <-slots }()
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", "exec "+line)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGQUIT) } // It prints its goroutines.
	cmd.WaitDelay = time.Minute
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), "PATH="+s.dir+":"+os.Getenv("PATH"), "XDG_RUNTIME_DIR="+s.dir, "TMPDIR="+s.dir,
		"MINIKAFKA_CONTROL=", "MINIKAFKA_LISTEN=127.0.0.1:0")
	began := time.Now()
	out, _ := cmd.CombinedOutput()
	s.t.Logf("the command took %v", time.Since(began).Round(time.Second))
	for _, pattern := range patterns {
		if cmd.ProcessState.ExitCode() != code || !regexp.MustCompile("(?s)"+pattern).Match(out) {
			s.t.Fatalf("%s: %v; want %d and %s in:\n%s", line, cmd.ProcessState, code, pattern, out)
		}
	}
}

// exploration is the end of a command line, with its exit code and a pattern for its output.
type exploration struct {
	line string
	code int
	want string
}

// expectAll runs explorations as subtests. They mostly wait, so more run at a time than t.Parallel allows.
func expectAll(t *testing.T, prefix string, all map[string]exploration) {
	var running sync.WaitGroup
	defer running.Wait()
	for name, c := range all {
		running.Go(func() {
			t.Run(name, func(t *testing.T) { newShell(t).expect(prefix+c.line, c.code, c.want) })
		})
	}
}

const exploreOrders = "minikafka explore --topic orders:1 "
