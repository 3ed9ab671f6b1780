package minikafka_test

import (
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// mayImport has what each group of internal may import besides itself and base, as its doc.go says. A folder includes those
// within it, and "" is everything.
var mayImport = map[string][]string{
	"internal/base":               {},
	"internal/base/fetched":       {"log"},
	"internal/storage":            {"log", "election", "internal/protocol/configs"},
	"internal/audit":              {"log"},
	"internal/engine":             {"log", "internal/audit", "server/audit", "server/faults"},
	"internal/engine/admin":       {"server/cluster", "internal/engine"},
	"internal/engine/topicconfig": {"server/cluster", "internal/engine"},
	"internal/engine/txnwriter":   {"server/cluster", "internal/engine"},
	"internal/engine/typo":        {"internal/protocol/configs"},
	"internal/accident":           {"log", "election", "server", "internal/engine"},
	"internal/explore":            {"log", "server", "internal/audit", "internal/engine", "internal/accident"},
	"internal/command":            {""},
	"internal/testkit":            {""},
}

// importedOnlyBy has the groups that the rest of the product must not import.
var importedOnlyBy = map[string][]string{
	"internal/command": {"internal/command", "cmd", "internal/testkit"},
	"internal/testkit": {"internal/testkit"},
}

func isIn(name string, folders ...string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool { return folder == "" || strings.HasPrefix(name+"/", folder+"/") })
}

func isAllowed(importer, imported string) bool {
	for group, importers := range importedOnlyBy {
		if isIn(imported, group) && !isIn(importer, importers...) {
			return false
		}
	}
	for group, others := range mayImport {
		if isIn(importer, group) && (isIn(imported, group, "internal/base") || isIn(imported, others...)) {
			return true
		}
	}
	return !isIn(importer, "internal")
}

func TestImportsOfGroups(t *testing.T) {
	t.Parallel()
	err := filepath.WalkDir(".", func(name string, _ fs.DirEntry, err error) error {
		if name == "integration" || name == "dist" { // The first has only tests, and packages may be built at the same time.
			return filepath.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		importer := path.Dir(filepath.ToSlash(name))
		for _, spec := range file.Imports {
			imported, isOurs := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), "github.com/minikafka/minikafka")
			if imported = strings.TrimPrefix(imported, "/"); isOurs && !isAllowed(importer, imported) {
				t.Errorf("%s may not import %q: see the doc.go of its group", name, imported)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestInternalHasOnlyGroups(t *testing.T) {
	t.Parallel()
	entries, err := filepath.Glob("internal/*")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if _, isGroup := mayImport[filepath.ToSlash(entry)]; !isGroup {
			t.Errorf("%s is no group: move it into the group that uses it, as ARCHITECTURE.md describes", entry)
		}
	}
}
