package minikafka_test

import (
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// order is the order of imports: a package may import only packages that are named before it.
// A name also stands for the folders within it, unless they are named themselves, and these may import each other.
var order = []string{
	// 1. Helpers.
	"internal/base", "internal/storage/boltfile",

	// 2. Logs, replicas and the controller.
	"log", "internal/base/fetched", "replication", "election",

	// 3. The rules and the words of the audit.
	"internal/audit",

	// 4. The types that users name.
	"server/faults", "server/audit", "server/cluster",

	// 5. What brokers, the proxy and the command share.
	"internal/protocol", "internal/storage/datadir", "internal/audit/auditor",

	// 6. One broker: its coordinators, its state, its handlers (the rest of server/internal), and its connections.
	"server/internal/coordinator", "server/internal/groups", "server/internal/transactions",
	"server/internal/share", "server/internal/sharecoordinator",
	"server/broker", "server/internal", "server",

	// 7. Clusters.
	"internal/engine", "internal/engine/mini", "internal/engine/proxy", "internal/engine/kafka",

	// 8. Ways to put a client through faults.
	"internal/accident", "internal/explore",

	// 9. What users call, beginning with the root package.
	".", "server/kfake", "internal/command", "cmd",

	// 10. What only tests import.
	"internal/testkit", "server/internal/coordinator/coordinatortest",
}

// forbidden are imports that the order alone would allow.
var forbidden = []struct {
	importers, imports []string
	reason             string
}{
	{
		importers: []string{"server/faults", "server/audit", "server/cluster"},
		imports:   []string{"replication", "election"},
		reason:    "the users' types start nothing",
	},
	{
		importers: []string{"internal/audit", "internal/audit/auditor"},
		imports:   []string{"replication", "election"},
		reason:    "the audit knows no brokers",
	},
	{
		importers: []string{"internal/engine", "internal/engine/proxy", "internal/engine/kafka", "internal/accident", "internal/explore"},
		imports:   []string{"server"},
		reason:    "only the engine mini runs minikafka's brokers",
	},
	{
		importers: []string{"internal/engine/proxy", "internal/accident", "internal/explore"},
		imports:   []string{"internal/engine/mini"},
		reason:    "this code must work with every engine",
	},
}

// importable are the packages that users can import.
var importable = []string{
	// These carry a promise, which .ci/api guards.
	".", "server/audit", "server/cluster", "server/faults", "server/kfake",
	// These are the broker, and may change freely.
	"log", "replication", "replication/fabric", "election", "server", "server/broker",
}

func TestOrderOfImports(t *testing.T) {
	t.Parallel()
	for _, file := range productFiles(t) {
		for _, imported := range file.imports {
			if reason := objection(file.folder, imported); reason != "" {
				t.Errorf("%s may not import %q: %s", file.name, imported, reason)
			}
		}
	}
}

func TestUsersCanImportOnlyListedPackages(t *testing.T) {
	t.Parallel()
	unlisted := map[string]bool{}
	for _, file := range productFiles(t) {
		isInternal := slices.Contains(strings.Split(file.folder, "/"), "internal")
		if !isInternal && !file.isProgram && !slices.Contains(importable, file.folder) {
			unlisted[file.folder] = true
		}
	}
	for _, folder := range slices.Sorted(maps.Keys(unlisted)) {
		t.Errorf("users can import %s: move it into a folder named internal", folder)
	}
}

// objection returns the reason why one package may not import another, or "" if it may.
func objection(importer, imported string) string {
	from, to := nameInOrder(importer), nameInOrder(imported)
	if from == "" || to == "" {
		return "one of them has no place in the order of imports; move it into the group that uses it, as ARCHITECTURE.md describes"
	}
	if slices.Index(order, to) > slices.Index(order, from) {
		return from + " comes before " + to + " in the order of imports"
	}
	for _, rule := range forbidden {
		if slices.Contains(rule.importers, from) && slices.Contains(rule.imports, to) {
			return rule.reason
		}
	}
	return ""
}

// nameInOrder returns the name that stands for a folder in the order of imports, or "" if there is none.
func nameInOrder(folder string) string {
	for !slices.Contains(order, folder) {
		folder = path.Dir(folder)
		if folder == "." { // The root package stands only for itself.
			return ""
		}
	}
	return folder
}

// A productFile is a Go file of this module that is no test.
type productFile struct {
	name, folder string
	isProgram    bool
	imports      []string // the folders of the module's own packages
}

func productFiles(t *testing.T) (files []productFile) {
	t.Helper()
	err := filepath.WalkDir(".", func(name string, _ fs.DirEntry, err error) error {
		if name == "integration" || name == "dist" || name == ".ci" { // They are no part of the module's packages.
			return filepath.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		file, err := parseProductFile(filepath.ToSlash(name))
		files = append(files, file)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func parseProductFile(name string) (productFile, error) {
	parsed, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
	if err != nil {
		return productFile{}, err
	}
	file := productFile{name: name, folder: path.Dir(name), isProgram: parsed.Name.Name == "main"}
	for _, spec := range parsed.Imports {
		if folder, isOurs := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), "github.com/minikafka/minikafka"); isOurs {
			file.imports = append(file.imports, path.Clean("."+folder))
		}
	}
	return file, nil
}
