// Package golden compares a text with a file of the repository. With the flag -update, it writes the text to the file instead.
package golden

import (
	"errors"
	"flag"
	"io/fs"
	"os"
	"regexp"
	"strings"
)

var update = flag.Bool("update", false, "write expected results and generated text to their files, instead of comparing")

// Updating reports whether the flag -update is set. It is for tests that compare in a way of their own.
func Updating() bool { return *update }

// TB is the part of testing.TB that this package uses.
type TB interface {
	Helper()
	Name() string
	Errorf(format string, args ...any)
}

// File is a file that has the expected text.
type File struct {
	Path string
	// Part, if set, finds the text in a file whose rest is written by hand. Its first group is the text.
	Part *regexp.Regexp
	// Normalize, if set, removes what may differ between runs from both texts before they are compared.
	Normalize func(string) string
}

// Between returns a [File.Part] for the text between two markers.
func Between(begin, end string) *regexp.Regexp {
	return regexp.MustCompile(regexp.QuoteMeta(begin) + `(?s)(.*?)` + regexp.QuoteMeta(end))
}

// Check fails the test unless the file has the text got. With -update, it changes the file so that it does.
func (f File) Check(t TB, got string) {
	t.Helper()
	data, err := os.ReadFile(f.Path)
	isNew := Updating() && errors.Is(err, fs.ErrNotExist)
	if err != nil && !isNew {
		t.Errorf("%v", err)
		return
	}
	content := string(data)
	begin, end := 0, len(content)
	if f.Part != nil {
		match := f.Part.FindStringSubmatchIndex(content)
		if match == nil {
			t.Errorf("%s has no part that matches %s", f.Path, f.Part)
			return
		}
		begin, end = match[2], match[3]
	}
	gotLines, wantLines := f.difference(got, content[begin:end])
	if gotLines == wantLines {
		return
	}
	if !Updating() {
		t.Errorf("%s differs. If that is intended, run %s with -update. From the first difference on, the test has\n%.2000s\nand the file has\n%.2000s",
			f.Path, t.Name(), gotLines, wantLines)
		return
	}
	if err := os.WriteFile(f.Path, []byte(content[:begin]+got+content[end:]), 0o644); err != nil {
		t.Errorf("%v", err)
	}
}

// difference returns both texts from their first different line on.
func (f File) difference(got, want string) (string, string) {
	if f.Normalize != nil {
		got, want = f.Normalize(got), f.Normalize(want)
	}
	for line := range strings.Lines(got) {
		if !strings.HasPrefix(want, line) {
			break
		}
		got, want = got[len(line):], want[len(line):]
	}
	return got, want
}
