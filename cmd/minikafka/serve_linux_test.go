package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// openTerminal returns a terminal for a program, and its screen, from which the test reads.
func openTerminal(t *testing.T) (terminal, screen *os.File) {
	t.Helper()
	screen, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skip("this system has no terminals:", err)
	}
	t.Cleanup(func() { screen.Close() })
	number, err := unix.IoctlGetUint32(int(screen.Fd()), unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(int(screen.Fd()), unix.TIOCSPTLCK, 0)
	}
	if err == nil {
		terminal, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	return terminal, screen
}

// TestServeFromStartToEnd checks that a script gets none of these lines.
func TestServeShowsChangesOnATerminal(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	terminal, screen := openTerminal(t)
	cmd := p.command("serve", "--listen", "127.0.0.1:0", "--brokers", "2", "--log-level", "error")
	cmd.Stderr = terminal
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	terminal.Close()
	defer bounded(cmd)()
	lines := bufio.NewScanner(screen)
	for lines.Scan() {
		if strings.HasPrefix(lines.Text(), "All commands") {
			break
		}
	}
	for _, line := range []string{"crash 1", "restart 1", "pause 0", "pause 0", "resume 0", "shutdown controller"} {
		p.must(strings.Fields(line)...)
	}
	_ = cmd.Process.Signal(syscall.SIGTERM)
	var got []string
	for lines.Scan() {
		got = append(got, strings.TrimLeft(strings.TrimPrefix(lines.Text(), "minikafka"), "0123456789: "))
	}
	want := []string{
		"broker 1 has crashed", "broker 1 is running", "broker 0 is paused", "broker 0 is running", "controller 0 is shut down",
		"the cluster is shutting down, and its data is deleted",
	}
	if err := cmd.Wait(); err != nil || !slices.Equal(got, want) {
		t.Errorf("serve ended with %v, and printed %q, want %q", err, got, want)
	}
}

func TestServeSaysAtItsStartWhetherItKeepsData(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	kept := filepath.Join(p.dir, "data")
	for want, flags := range map[string][]string{"data is deleted when it stops": nil, "keeps its data in " + kept: {"--data-dir", kept}} {
		terminal, screen := openTerminal(t)
		cmd := p.command(append([]string{"serve", "--listen", "127.0.0.1:0", "--brokers", "1", "--stop-on-input"}, flags...)...)
		cmd.Stdin = strings.NewReader("stop\n")
		cmd.Stderr = terminal
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		terminal.Close()
		stop := bounded(cmd)
		shown, _ := io.ReadAll(screen) // A terminal ends with an error.
		start, _, _ := strings.Cut(string(shown), "All commands")
		if err := cmd.Wait(); err != nil || !strings.Contains(start, want) {
			t.Errorf("serve ended with %v, and began with %q, want %q", err, start, want)
		}
		stop()
	}
}
