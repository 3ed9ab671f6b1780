package bench

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const root = "github.com/minikafka/minikafka"

// functions returns the names of the functions that a compiled package or a program defines.
func functions(t *testing.T, file string) (names []string) {
	t.Helper()
	symbols, _ := goCommand{}.run(t, "tool", "nm", file)
	for line := range strings.Lines(symbols) {
		if _, name, isCode := strings.Cut(line, " T "); isCode {
			names = append(names, strings.TrimSpace(name))
		}
	}
	return names
}

// compiled returns the functions that the compiler emits for a package together with its tests.
func compiled(t *testing.T, pkg string) []string {
	t.Helper()
	file, _ := goCommand{}.run(t, "list", "-test", "-export", "-f", "{{if .ForTest}}{{.Export}}{{end}}", pkg)
	return functions(t, file)
}

func countContaining(names []string, part string) (n int) {
	for _, name := range names {
		if strings.Contains(name, part) {
			n++
		}
	}
	return n
}

// TestGenericTypesDoNotLeak fails if the types of the root package lead to a generic type with methods, even through
// private fields or the signatures of private methods. The compiler would instantiate it after each edit of a user's test.
func TestGenericTypesDoNotLeak(t *testing.T) {
	t.Parallel()
	ours := compiled(t, userTests+"/minikafka")
	clientOnly := compiled(t, userTests+"/kafka")
	t.Logf("a user's test compiles to %d functions, and to %d without minikafka", len(ours), len(clientOnly))
	if countContaining(ours, ".TestProduce") == 0 {
		t.Fatal("the test function itself is missing: these are the symbols of another package")
	}
	var leaked []string
	for _, name := range ours {
		if strings.Contains(name, "go.shape.") && !slices.Contains(clientOnly, name) {
			leaked = append(leaked, name)
		}
	}
	if len(leaked) > 0 {
		t.Errorf("minikafka adds %d generic functions to a user's test: put their types behind an interface, like accidentHandle:\n%s",
			len(leaked), strings.Join(leaked, "\n"))
	}
}

// TestHandlersRepeatNoLargeGenericTypes fails if the type of the broker leads to a generic type with many methods. Nine
// packages would get a copy each, and the linker reads them all. The handlers of transactions stand for these packages.
func TestHandlersRepeatNoLargeGenericTypes(t *testing.T) {
	t.Parallel()
	file, _ := goCommand{}.run(t, "list", "-export", "-f", "{{.Export}}", root+"/server/internal/txnapi")
	names := functions(t, file)
	if countContaining(names, "txnapi.EndTxn") == 0 {
		t.Fatal("the handler of EndTxn is missing: these are the symbols of another package")
	}
	remedies := map[string]string{
		"sync.(*HashTrieMap":       "replace the sync.Map with a map and a mutex",
		"reflect.flag":             "take reflect.Value out of fields and of the signatures of methods",
		"coordinator/timeline.":    "declare the field with a type of internal/base/versioned",
		"internal/base/versioned.": "keep the types of internal/base/versioned aliases",
	}
	for part, remedy := range remedies {
		if n := countContaining(names, part); n > 0 {
			t.Errorf("each package of handlers repeats %d functions of %s: %s", n, part, remedy)
		}
	}
}

// TestRootPackageImportsNothingOfTheCommand fails if users must build packages that only the command needs.
func TestRootPackageImportsNothingOfTheCommand(t *testing.T) {
	t.Parallel()
	edges, _ := goCommand{}.run(t, "list", "-deps", "-f", `{{range .Imports}}{{$.ImportPath}} imports {{.}}{{"\n"}}{{end}}`, root)
	if !strings.Contains(edges, " imports go.etcd.io/bbolt\n") {
		t.Fatal("bbolt is missing: these are the imports of another package")
	}
	unwanted := []string{
		"github.com/spf13/pflag",
		"github.com/twmb/franz-go/pkg/kgo",
		"golang.org/x/text/encoding",
		root + "/internal/command/console",
		root + "/internal/command/control",
		root + "/internal/explore/done",
		root + "/internal/explore/export",
		root + "/internal/explore/supervisor",
		root + "/internal/command/reportcard",
	}
	for edge := range strings.SplitSeq(edges, "\n") {
		if _, imported, _ := strings.Cut(edge, " imports "); slices.Contains(unwanted, imported) {
			t.Errorf("%s, so every user of the root package builds it", edge)
		}
	}
}

// TestLinkerRemovesUnusedMethods fails if minikafka.Start can reach a template, or other code that calls methods by
// their names. The linker would then keep every exported method of the test binary.
func TestLinkerRemovesUnusedMethods(t *testing.T) {
	t.Parallel()
	binary := filepath.Join(t.TempDir(), "user.test")
	goCommand{}.run(t, "test", "-c", "-o", binary, userTests+"/minikafka")
	linked := functions(t, binary)
	if countContaining(linked, "order.String") == 0 {
		t.Fatal("a method that the test uses is missing: these are the symbols of another program")
	}
	if countContaining(linked, "order.NeverCalled") > 0 {
		t.Error("the linker keeps unused methods: `go test -c -ldflags=-dumpdep` marks the cause with <ReflectMethod>")
	}
}
