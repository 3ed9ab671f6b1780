package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/server/audit"
)

// TestWrappersHaveEveryEntry looks for each command, option of a fault and kind of finding in
// the code of the wrappers, without its comments. .ci/packages runs their methods.
func TestWrappersHaveEveryEntry(t *testing.T) {
	t.Parallel()
	// The patterns stand for a value of a type, and for an option. NAME is in any spelling.
	for _, w := range []struct{ files, value, option string }{
		{sdk + "python/minikafka/*.py", `Kind = Literal\[[^]]*"NAME"`, `\bNAME: `},
		{sdk + "node/*.[jt]s", `Kind =[^=]*\| 'NAME'`, `\bNAME(Ms)?\?: `},
		{sdk + "java/src/main/java/io/github/minikafka/*.java", `enum Kind \{[^}]*\bNAME\b`, `"--NAME\b`},
	} {
		files, err := read(w.files, "")
		if err != nil {
			t.Fatal(err)
		}
		var source []byte
		for _, f := range files {
			source = append(source, withoutComments(w.files, f.content)...)
		}
		require := func(what, pattern, name string) {
			spellings := strings.NewReplacer("-", "[-_]?", " ", `['"], ['"]`).Replace(name)
			if !regexp.MustCompile("(?i)" + strings.Replace(pattern, "NAME", spellings, 1)).Match(source) {
				t.Errorf("%s lack the %s %s", w.files, what, name)
			}
		}
		for _, e := range control.Table(nil) {
			if e.Kind == "accident" {
				require("accident", w.value, strings.TrimPrefix(e.Name, "accident "))
			} else {
				require("command", `(\.run|execute(Sync)?|chosen|ask|await)\((.*(control|[)}]["\x60]?), )?['"]NAME['"]`, e.Name)
			}
			for _, option := range e.Options {
				if e.Kind != "" {
					require("option", w.option, option.Name)
				}
			}
		}
		for _, kind := range audit.Kinds() {
			require("kind of finding", w.value, string(kind))
		}
	}
}

// withoutComments removes the comments from a source file, and Python's docstrings too.
func withoutComments(name string, source []byte) []byte {
	comment := `(?s:/\*.*?\*/)|//.*`
	if strings.HasSuffix(name, ".py") {
		comment = `(?s:""".*?""")|#.*`
	}
	const literal = `"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'` // It is kept, even if it contains what begins a comment.
	return regexp.MustCompile(comment+"|("+literal+")").ReplaceAll(source, []byte("$1"))
}

func TestCommentsAreNoEntries(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, source, want string }{
		{"a.py", "\"\"\"self.run(\"crash\")\n\"\"\"f('#') # self.run('crash')", "f('#') "},
		{"a.js", "/* this.run('crash')\n*/f('//') // this.run('crash')", "f('//') "},
	} {
		if got := withoutComments(c.name, []byte(c.source)); string(got) != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
