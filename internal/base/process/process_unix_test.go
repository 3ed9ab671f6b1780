//go:build unix

package process

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const patience = time.Minute

// started runs a line, and returns when it has printed its first line. rest waits for what it prints later.
func started(t *testing.T, line string) (p *Instance, rest func() string) {
	t.Helper()
	r, w := io.Pipe()
	p, err := Start(t.Context(), Command{Line: line, Stdout: w})
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		<-p.Done()
		w.Close()
	}()
	out := bufio.NewReader(r)
	if _, err := out.ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	return p, func() string {
		text, _ := io.ReadAll(out)
		return string(text)
	}
}

func TestKillReachesOtherProcessGroups(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("timeout"); err != nil {
		t.Skip("needs timeout")
	}
	p, _ := started(t, `timeout 60 sh -c 'echo ready; exec sleep 60'; exit`)
	before := p.members()
	if !p.Kill() || len(before) != 3 || p.alive() || p.Kill() {
		t.Errorf("processes before the kill: %v, after it: %v", before, p.members())
	}
}

func TestStopWaitsForTheServiceBehindAShell(t *testing.T) {
	t.Parallel()
	// The service needs several steps to shut down, after its parent has gone.
	const service = `trap "while kill -0 $PPID; do :; done; sleep 0.2; echo flushed; exit" TERM; echo ready; while :; do sleep 0.1; done`
	p, rest := started(t, "sh -c '"+service+"'; exit")
	p.Stop(patience)
	if out := rest(); !strings.Contains(out, "flushed") || p.Wait() != 143 {
		t.Errorf("exit code %d, output %q", p.Wait(), out)
	}
}

func TestStopSparesTheWorkersOfTheMainProcess(t *testing.T) {
	t.Parallel()
	// At SIGTERM, the main process tells its worker to finish. A worker that got SIGTERM itself would die first.
	main := filepath.Join(t.TempDir(), "main")
	const script = `trap 'sleep 0.2; kill -USR1 $!' TERM
		sh -c 'trap "echo finished; exit" USR1; echo ready; while :; do sleep 0.1; done' &
		while kill -0 $!; do wait; done 2>/dev/null`
	if err := os.WriteFile(main, []byte(script), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"exec sh " + main, "sh " + main + "; exit", "sh -c 'sh " + main + "; exit'; exit"} {
		p, rest := started(t, line)
		p.Stop(patience)
		if out := rest(); out != "finished\n" {
			t.Errorf("%s has printed %q", line, out)
		}
	}
}

func TestStopKillsAfterItsGrace(t *testing.T) {
	t.Parallel()
	p, _ := started(t, `trap "" TERM; echo ready; exec sleep 60`)
	p.Stop(time.Millisecond)
	if code := p.Wait(); code != 137 {
		t.Errorf("exit code %d", code)
	}
}

func TestTimesOfPs(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]time.Duration{
		"0:00.25":    250 * time.Millisecond,
		"125:03.50":  125*time.Minute + 3500*time.Millisecond,
		"01:02:03":   time.Hour + 2*time.Minute + 3*time.Second,
		"2-00:00:01": 48*time.Hour + time.Second,
		"-":          0,
	} {
		if got := parseCPU(text); got != want {
			t.Errorf("%s is read as %v, want %v", text, got, want)
		}
	}
}
