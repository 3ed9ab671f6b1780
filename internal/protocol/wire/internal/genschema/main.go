// Command genschema writes schema_gen.go, the table with which package wire walks request
// bodies. It unrolls the readFrom methods of kmsg's requests for each version, so that
// walker and decoder agree on every byte.
//
// It fails at the first statement that it does not know: then kmsg's generated code has
// changed its form.
package main

import (
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const kmsgPath = "github.com/twmb/franz-go/pkg/kmsg"

func main() {
	text, err := source()
	if err == nil {
		err = os.WriteFile("schema_gen.go", text, 0o644)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "genschema:", err)
		os.Exit(1)
	}
}

// source returns the text of schema_gen.go.
func source() ([]byte, error) {
	module, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}\n{{.Version}}", kmsgPath).Output()
	if err != nil {
		return nil, fmt.Errorf("go list -m %s: %w", kmsgPath, err)
	}
	dir, version, _ := strings.Cut(strings.TrimSpace(string(module)), "\n")
	file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, "generated.go"), nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	tables, err := generate(file)
	if err != nil {
		return nil, err
	}
	return format.Source(tables.render(version))
}

// generate unrolls every request that clients may send, in every version of kmsg.
func generate(file *ast.File) (*tables, error) {
	readers := make(map[string]*ast.FuncDecl)
	for _, d := range file.Decls {
		if fn, ok := d.(*ast.FuncDecl); ok && fn.Name.Name == "readFrom" {
			recv := fn.Recv.List[0].Type.(*ast.StarExpr).X.(*ast.Ident).Name
			readers[recv] = fn
		}
	}
	t := &tables{seen: map[string]string{}}
	for key := range int16(kmsg.MaxKey + 1) {
		req := kmsg.RequestForKey(key)
		if req == nil || slices.Contains(betweenBrokers, key) {
			continue
		}
		name := strings.TrimPrefix(fmt.Sprintf("%T", req), "*kmsg.")
		fn := readers[name]
		if fn == nil {
			return nil, fmt.Errorf("%s has no readFrom", name)
		}
		sizes := map[string]int{}
		addSizes(sizes, reflect.TypeOf(req))
		versions, flexible := int(req.MaxVersion())+1, -1
		for v := range versions {
			u := unroller{version: v, sizes: sizes}
			t.addProgram(fmt.Sprintf("%s %d", strings.TrimSuffix(name, "Request"), v), u.fields(fn.Body.List))
			if u.err != nil {
				return nil, fmt.Errorf("%s v%d: %w", name, v, u.err)
			}
			if u.flexible && flexible < 0 {
				flexible = v
			}
		}
		t.addRequest(key, versions, flexible)
	}
	return t, nil
}

// betweenBrokers are the keys of the requests that only brokers and controllers send.
var betweenBrokers = []int16{4, 5, 6, 7, 52, 53, 54, 56, 58, 59, 62, 63, 67, 70, 73, 82}
