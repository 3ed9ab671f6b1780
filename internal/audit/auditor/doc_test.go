package auditor

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestGroupsOfFiles checks what doc.go says about the groups of files, and about the calls between them.
func TestGroupsOfFiles(t *testing.T) {
	t.Parallel()
	// These groups or files may call into each group.
	callers := map[string][]string{
		"ledger":  {"journal", "judge", "sent"},
		"journal": {"ledger", "judge", "sent"},
		"judge":   {"ledger", "sent", "journal_settle.go", "journal_forgotten.go", "journal_twin.go"},
		"sent":    {"ledger.go", "judge.go"},
		"report":  {"ledger", "journal", "judge", "sent"},
	}
	positions := token.NewFileSet()
	files := parseSources(t, positions)
	for _, file := range files {
		if name := positions.Position(file.Pos()).Filename; name != "doc.go" && callers[groupOfFile(name)] == nil {
			t.Errorf("the name of %s does not begin with a group", name)
		}
	}

	// Without an importer, the names of other packages cause errors, but those of this package are still resolved.
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	checker := types.Config{Error: func(error) {}}
	own, _ := checker.Check("auditor", positions, files, info)
	for use, object := range info.Uses {
		if _, isFunction := object.(*types.Func); !isFunction || object.Pkg() != own {
			continue
		}
		caller := positions.Position(use.Pos())
		from := groupOfFile(caller.Filename)
		to := groupOfFile(positions.Position(object.Pos()).Filename)
		if from != to && !slices.Contains(callers[to], from) && !slices.Contains(callers[to], caller.Filename) {
			t.Errorf("%s may not call %s, which is in the group %s", caller, object.Name(), to)
		}
	}
}

func groupOfFile(name string) string { return name[:strings.IndexAny(name, "_.")] }

// parseSources parses the files of this package, without its tests.
func parseSources(t *testing.T, positions *token.FileSet) (files []*ast.File) {
	t.Helper()
	names, err := filepath.Glob("*.go")
	if err != nil || len(names) == 0 {
		t.Fatalf("no source files: %v", err)
	}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(positions, name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	return files
}
