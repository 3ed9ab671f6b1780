package tutorial_test

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/integration/install"
)

const (
	root     = "../.."
	program  = "docs/tutorial/main.go"
	testFile = "docs/tutorial/main_test.go"
)

// outcome is what a command of the tutorial must do. The phrases must be in its real output and in the one on the page.
type outcome struct {
	name     string
	exitCode int
	phrases  []string
}

// outcomes has an entry for each command, in the order of the page.
var outcomes = []outcome{
	{"failing test", 1, []string{
		`Lost: "order-04000002"`, "kgo.AllISRAcks", "go test -run '^TestShop$/^single$/^crash-before-replication@2$'",
		"Duplicated:", "Remove kgo.DisableIdempotentWrite", "return its error", "A safe config for franz-go",
	}},
	{"replay", 1, []string{"acknowledges offset 1", "crashed", "leads orders/0 from offset 1", "removes offset 1"}},
	{"passing test", 0, []string{"ok  \tgithub.com/minikafka/minikafka/docs/tutorial"}},
}

// step is a command of the tutorial.
type step struct {
	command, shownOutput string
	files                map[string]string // as the reader has edited them by then
}

func TestTutorial(t *testing.T) {
	t.Parallel()
	install.Need(t, "sh")
	steps := readSteps(t)
	if len(steps) != len(outcomes) {
		t.Fatalf("the tutorial has %d commands, but there are %d outcomes", len(steps), len(outcomes))
	}
	for i, want := range outcomes {
		t.Run(want.name, func(t *testing.T) {
			t.Parallel()
			steps[i].run(t, want)
		})
	}
}

// readSteps goes through the code blocks of the page as a reader does.
func readSteps(t *testing.T) []step {
	files := map[string]string{program: read(t, program)}
	var steps []step
	for _, block := range regexp.MustCompile("(?ms)^```(\\w+)\n(.*?)^```$").FindAllStringSubmatch(read(t, "docs/TUTORIAL.md"), -1) {
		language, text := block[1], block[2]
		switch {
		case language == "console":
			command, output, _ := strings.Cut(strings.TrimPrefix(text, "$ "), "\n")
			steps = append(steps, step{command, output, maps.Clone(files)})
		case language == "diff":
			files[program] = applyDiff(t, files[program], text)
		case strings.HasPrefix(text, "package "):
			files[testFile] = text
		case !strings.Contains(files[program], text):
			t.Errorf("the tutorial shows code that %s does not have:\n%s", program, text)
		}
	}
	return steps
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// applyDiff makes the change of one hunk.
func applyDiff(t *testing.T, source, diff string) string {
	t.Helper()
	var before, after strings.Builder
	for line := range strings.Lines(diff) {
		if line[0] != '+' {
			before.WriteString(line[1:])
		}
		if line[0] != '-' {
			after.WriteString(line[1:])
		}
	}
	if !strings.Contains(source, before.String()) {
		t.Fatalf("this change does not fit its file:\n%s", diff)
	}
	return strings.Replace(source, before.String(), after.String(), 1)
}

// run runs the command in the repository, and checks its outcome.
func (s step) run(t *testing.T, want outcome) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", "exec "+s.command)
	cmd.Dir = root
	cmd.WaitDelay = time.Second
	cmd.Env = append(os.Environ(), "GOFLAGS="+os.Getenv("GOFLAGS")+" -overlay="+s.writeOverlay(t))
	out, err := cmd.CombinedOutput()
	t.Logf("$ %s\n%s", s.command, out)
	if cmd.ProcessState.ExitCode() != want.exitCode {
		t.Fatalf("want exit code %d, got: %v", want.exitCode, err)
	}
	for _, phrase := range want.phrases {
		if !strings.Contains(string(out), phrase) {
			t.Errorf("the output lacks %q", phrase)
		}
		if !strings.Contains(s.shownOutput, phrase) {
			t.Errorf("the output on the page lacks %q", phrase)
		}
	}
}

// writeOverlay returns a file with which the go command sees the reader's edits, while the repository stays as it is.
func (s step) writeOverlay(t *testing.T) string {
	dir := t.TempDir()
	write := func(name string, content []byte) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	replace := map[string]string{}
	for path, text := range s.files {
		absolute, err := filepath.Abs(filepath.Join(root, path))
		if err != nil {
			t.Fatal(err)
		}
		replace[absolute] = write(filepath.Base(path), []byte(text))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	return write("overlay.json", overlay)
}
