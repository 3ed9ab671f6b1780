package kfake

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The table of docs/KFAKE.md has exactly the names that kfake exports and server/kfake does not.
func TestGuideListsMissingNames(t *testing.T) {
	t.Parallel()
	have := exported(t, ours)
	var missing []string
	for name := range exported(t, original) {
		owner, _, isMember := strings.Cut(name, ".")
		if !have[name] && (!isMember || have[owner]) {
			missing = append(missing, name)
		}
	}
	guide, err := os.ReadFile("../../docs/KFAKE.md")
	if err != nil {
		t.Fatal(err)
	}
	var listed []string
	for _, cell := range regexp.MustCompile("(?m)^\\| `[^|]*").FindAllString(string(guide), -1) {
		listed = append(listed, regexp.MustCompile(`[\w.]+`).FindAllString(cell, -1)...)
	}
	slices.Sort(missing)
	slices.Sort(listed)
	if !slices.Equal(missing, listed) {
		t.Errorf("missing: %v\nlisted:  %v", missing, listed)
	}
}

// exported returns the names of a package. Methods and fields are Type.Name.
func exported(t *testing.T, path string) map[string]bool {
	files, err := exec.CommandContext(t.Context(), "go", "list", "-f", `{{range .GoFiles}}{{$.Dir}}/{{.}}{{"\n"}}{{end}}`, path).Output()
	if err != nil {
		t.Fatal(err)
	}
	names := map[string]bool{}
	for name := range strings.SplitSeq(strings.TrimSpace(string(files)), "\n") {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.FileExports(file)
		ast.Inspect(file, func(node ast.Node) bool {
			declared := declares(node)
			for _, name := range declared {
				names[name] = ast.IsExported(name)
			}
			return declared == nil
		})
	}
	maps.DeleteFunc(names, func(_ string, is bool) bool { return !is }) // methods of unexported types
	return names
}

func declares(node ast.Node) (names []string) {
	switch n := node.(type) {
	case *ast.FuncDecl:
		if n.Recv == nil {
			return []string{n.Name.Name}
		}
		return []string{strings.TrimPrefix(types.ExprString(n.Recv.List[0].Type), "*") + "." + n.Name.Name}
	case *ast.ValueSpec:
		for _, name := range n.Names {
			names = append(names, name.Name)
		}
	case *ast.TypeSpec:
		names = append(names, n.Name.Name)
		if s, is := n.Type.(*ast.StructType); is {
			for _, field := range s.Fields.List {
				for _, name := range field.Names {
					names = append(names, n.Name.Name+"."+name.Name)
				}
			}
		}
	}
	return names
}
