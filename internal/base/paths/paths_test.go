package paths

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestDirectoryIsNoPattern(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "job [1]")
	for _, name := range []string{"a.sock", "b.txt"} {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if got := Matching(dir, "*.sock"); !slices.Equal(got, []string{filepath.Join(dir, "a.sock")}) {
		t.Errorf("found %q", got)
	}
}
