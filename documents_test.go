package minikafka_test

import (
	"bytes"
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestDocumentsNameWhatIsThere holds the tests, files and folders that the
// documents name to what there is.
func TestDocumentsNameWhatIsThere(t *testing.T) {
	t.Parallel()
	tests := map[string]bool{}
	declared := regexp.MustCompile(`(?m)^func (Test\w+|Benchmark\w+|Example\w+)\(`)
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		for _, m := range declared.FindAllSubmatch(text, -1) {
			tests[string(m[1])] = true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	test := regexp.MustCompile("`((?:Test|Benchmark)\\w+)`")
	file := regexp.MustCompile("`([a-z0-9_/*]+\\.go)`")
	link := regexp.MustCompile(`\]\(([^):]+)\)`)
	documents, err := filepath.Glob("docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, document := range append(documents, "ARCHITECTURE.md", "README.md", "CONTRIBUTING.md", "CHANGELOG.md") {
		text, err := os.ReadFile(document)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range test.FindAllSubmatch(text, -1) {
			if !tests[string(m[1])] {
				t.Errorf("%s names %s, which is not there", document, m[1])
			}
		}
		for _, m := range file.FindAllSubmatch(text, -1) {
			if there, err := filepath.Glob(string(m[1])); err != nil || len(there) == 0 {
				t.Errorf("%s names %s, which is not there", document, m[1])
			}
		}
		for _, m := range link.FindAllSubmatch(text, -1) {
			checkLink(t, document, string(m[1]))
		}
	}
}

// checkLink holds a link to the file and the heading that it leads to.
func checkLink(t *testing.T, document, link string) {
	t.Helper()
	path, anchor, _ := strings.Cut(link, "#")
	target := document
	if path != "" {
		target = filepath.Join(filepath.Dir(document), path)
	}
	text, err := os.ReadFile(target)
	if info, is := os.Stat(target); is == nil && info.IsDir() && anchor == "" {
		return
	}
	if err != nil {
		t.Errorf("%s links to %s: %v", document, link, err)
		return
	}
	if anchor == "" {
		return
	}
	for line := range strings.Lines(string(text)) {
		if heading, is := strings.CutPrefix(line, "#"); is {
			heading = strings.ToLower(strings.TrimSpace(strings.TrimLeft(heading, "#")))
			if strings.ReplaceAll(strings.ReplaceAll(heading, " ", "-"), ",", "") == anchor {
				return
			}
		}
	}
	t.Errorf("%s links to %s: there is no such heading", document, link)
}

var update = flag.Bool("update", false, "write the examples into README.md")

// TestReadme compares the examples in README.md and docs/GO.md with those that run.
func TestReadme(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("orders_test.go")
	if err != nil {
		t.Fatal(err)
	}
	example := "```go\n" + string(source[bytes.Index(source, []byte("func Test")):]) + "```\n"
	shows(t, "README.md", "example", example)
	shows(t, "docs/GO.md", "example", example)
}

// shows checks a marked part of a document, or with -update writes it.
func shows(t *testing.T, document, part, want string) {
	t.Helper()
	text, err := os.ReadFile(document)
	if err != nil {
		t.Fatal(err)
	}
	begin, end := "<!-- "+part+": written by `go test . -run TestReadme -update` -->\n", "<!-- end of "+part+" -->"
	before, rest, _ := strings.Cut(string(text), begin)
	switch got, after, marked := strings.Cut(rest, end); {
	case !marked:
		t.Errorf("%s lacks the line %q or, after it, %q", document, begin, end)
	case got == want:
	case !*update:
		t.Errorf("%s does not show the %s that runs: go test . -run TestReadme -update writes it", document, part)
	default:
		if err := os.WriteFile(document, []byte(before+begin+want+end+after), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
