package failures

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestFirstTestOfReadmeCanFail saves the README's first test, and changes it to acks=1 as the README says.
func TestFirstTestOfReadmeCanFail(t *testing.T) {
	t.Parallel()
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	parts := regexp.MustCompile("(?s)```go\n(.*?)```.*?replace `(.*?)` with `(.*?)`, and add `(.*?)`").FindStringSubmatch(string(readme))
	if parts == nil {
		t.Fatal("README.md does not say how to make its first test fail")
	}
	safe := parts[1]
	unsafe := strings.NewReplacer(parts[2], parts[3], "NewClient(", "NewClient("+parts[4]+", ", "func Test", "func TestUnsafe").Replace(safe)

	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), "go", "test", "-count=20", "-v")
	for name, source := range map[string]string{"safe_test.go": safe, "unsafe_test.go": unsafe} {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(source), 0o600); err != nil {
			t.Fatal(err)
		}
		cmd.Args = append(cmd.Args, path)
	}
	out, _ := cmd.CombinedOutput()
	for _, want := range []string{"--- PASS: TestOrder", "--- FAIL: TestUnsafe", `Lost: "a book"`} {
		if strings.Count(string(out), want) != 20 {
			t.Fatalf("want %q in each of 20 runs:\n%s", want, out)
		}
	}
}
