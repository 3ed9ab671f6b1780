package main

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/explore/report"
)

// These tests need no sh, so that run and explore are also tested on Windows.

func TestRunWithoutAShell(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	for expected, want := range map[string]int{"orders=1": 0, "orders=2": exitFound} {
		code, _, stderr := p.run("run", "--topic", "orders:1", "--fail-on", "any", "--expect", expected, "--",
			p.command().Path, "produce", "orders", "a book")
		if code != want {
			t.Errorf("--expect %s: exit %d, want %d\n%s", expected, code, want, stderr)
		}
	}
}

// The replay command goes through the system's shell, and its --setup through that shell again.
func TestReplayKeepsQuotes(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	const value = `{"title": "it's this & that"}`
	exe := p.command().Path
	setup := process.Quote(exe) + " produce orders " + process.Quote(value)
	expected := filepath.Join(p.dir, "expected values")
	if err := os.WriteFile(expected, []byte(value+"\nsent\nforgotten\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, stdout, stderr := p.run("explore", "--json", "--topic", "orders:1", "--setup", setup, "--expect", "orders=@"+expected,
		"--", exe, "produce", "orders", "sent")
	var report report.Report
	if err := json.Unmarshal([]byte(stdout), &report); err != nil || len(report.Findings) != 1 {
		t.Fatalf("%v: %s%s", err, stdout, stderr)
	}
	line := strings.Replace(report.Findings[0].Replay, "minikafka", process.Quote(exe), 1)
	var out strings.Builder
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	replay, err := process.Start(ctx, process.Command{Line: line, Env: p.command().Env, Stdout: &out})
	if err != nil {
		t.Fatal(err)
	}
	if code := replay.Wait(); code != exitFound || !strings.Contains(out.String(), `Lost: "forgotten", though`) {
		t.Errorf("%s: exit %d\n%s", line, code, &out)
	}
}

func TestExploreWithoutAShell(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	code, stdout, stderr := p.run("explore", "--topic", "orders:1", "--only", "crash-before-replication@orders/0#1",
		"--", p.command().Path, "produce", "--acks", "1", "orders", "a book")
	if code != exitFound || !strings.Contains(stdout, `Lost: "a book"`) {
		t.Errorf("exit %d\n%s%s", code, stdout, stderr)
	}
}

// A service is killed and started again in the run with the accident, and is stopped at the end of each run.
func TestExploreKillsAService(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	cmd := p.command("explore", "--brokers", "1", "--topic", "orders:1", "--service", "--quiet-for", "3s",
		"--only", "kill-before-write@orders/0#1", "--", p.command().Path, asService, "orders", "a")
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "1 run with an accident: 1 was fine") {
		t.Errorf("%v:\n%s", err, out)
	}
	if left, _ := filepath.Glob(filepath.Join(p.temp, "*", "*")); len(left) > 0 {
		t.Errorf("files are left: %v", left)
	}
}
