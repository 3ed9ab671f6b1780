package golden

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

type recorder struct {
	*testing.T
	failed bool
}

func (r *recorder) Errorf(string, ...any) { r.failed = true }

// The test is not parallel, because it sets the flag.
func TestCheck(t *testing.T) {
	const content = "a\n<b>\n"
	part := File{Part: Between("<", ">")}
	for name, c := range map[string]struct {
		file          File
		got, written  string
		update, fails bool
	}{
		"equal":          {got: content},
		"shorter":        {got: "a\n", fails: true},
		"longer":         {got: content + "c", fails: true},
		"normalized":     {file: File{Normalize: strings.ToLower}, got: "A\n<B>\n"},
		"equal part":     {file: part, got: "b"},
		"different part": {file: part, got: "c", fails: true},
		"missing part":   {file: File{Part: Between("[", "]")}, update: true, fails: true},
		"updated":        {got: "c", update: true, written: "c"},
		"updated part":   {file: part, got: "c", update: true, written: "a\n<c>\n"},
	} {
		c.file.Path = filepath.Join(t.TempDir(), "golden.txt")
		if err := os.WriteFile(c.file.Path, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
		*update = c.update
		r := &recorder{T: t}
		c.file.Check(r, c.got)
		after, err := os.ReadFile(c.file.Path)
		if err != nil || r.failed != c.fails || string(after) != cmp.Or(c.written, content) {
			t.Errorf("%s: failed is %v, and the file has %q (%v)", name, r.failed, after, err)
		}
	}
}
