package withtwin

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/minikafka/minikafka"

func TestEveryPackageTurnsTheTwinOn(t *testing.T) {
	t.Parallel()
	const self = module + "/internal/testkit/withtwin"
	code, tests := readImports(t)
	if len(tests[module]) == 0 {
		t.Fatal("the tests of the root package were not found")
	}
	for name, imports := range tests {
		linked := map[string]bool{}
		code.link(linked, name)
		code.link(linked, imports...)
		hasLedgers := linked[module+"/server/cluster"] || linked[module+"/server/proxy"]
		measures := name == module+"/integration/bench"
		if hasLedgers && !measures && !linked[self] {
			t.Errorf("the tests of %s run without the audit's twin: add a file twin_test.go with\n\timport _ %q", name, self)
		}
	}
	for name, imports := range code {
		if slices.Contains(imports, self) {
			t.Errorf("%s turns the twin on outside its tests", name)
		}
	}
}

// importGraph has the imports of each package.
type importGraph map[string][]string

// link adds packages to a set, with all that they import.
func (g importGraph) link(linked map[string]bool, names ...string) {
	for _, name := range names {
		if !linked[name] {
			linked[name] = true
			g.link(linked, g[name]...)
		}
	}
}

// readImports parses the repository. Unlike "go list", that covers all modules and build tags, and downloads nothing.
func readImports(t *testing.T) (code, tests importGraph) {
	t.Helper()
	const root = "../../.."
	code, tests = importGraph{}, importGraph{}
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		isHidden := name != "." && strings.HasPrefix(entry.Name(), ".")
		if entry.IsDir() && (isHidden || entry.Name() == "testdata" || entry.Name() == "node_modules") {
			return fs.SkipDir
		}
		if path.Ext(name) != ".go" {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path.Join(root, name), nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		graph := code
		if strings.HasSuffix(name, "_test.go") {
			graph = tests
		}
		importer := path.Join(module, path.Dir(name))
		for _, spec := range file.Imports {
			graph[importer] = append(graph[importer], strings.Trim(spec.Path.Value, `"`))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return code, tests
}
