// Apinames prints a line for each exported name, field and method of the packages that its arguments name.
// .ci/api compares these lines with those of the last release.
//
// A line has the names of packages but not their paths, so it stays the same if a type's package or the whole module moves.
package main

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"reflect"
	"slices"
	"strings"
)

func main() {
	if err := run(os.Stdout, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "apinames:", err)
		os.Exit(1)
	}
}

func run(out io.Writer, paths []string) error {
	l := listing{paths: paths}
	packages := importer.ForCompiler(token.NewFileSet(), "gc", openCompiled)
	for _, path := range paths {
		pkg, err := packages.Import(path)
		if err != nil {
			return err
		}
		for _, name := range pkg.Scope().Names() {
			if token.IsExported(name) {
				l.addName(pkg.Scope().Lookup(name))
			}
		}
	}
	slices.Sort(l.lines)
	_, err := fmt.Fprintln(out, strings.Join(l.lines, "\n"))
	return err
}

func openCompiled(path string) (io.ReadCloser, error) {
	cmd := exec.Command("go", "list", "-export", "-f", "{{.Export}}", path)
	cmd.Stderr = os.Stderr
	file, err := cmd.Output()
	if err != nil {
		return nil, err
	}
	return os.Open(strings.TrimSpace(string(file)))
}

// A listing collects the lines of the packages with the given paths.
type listing struct {
	paths, lines []string
}

func (l *listing) add(words ...string) {
	l.lines = append(l.lines, strings.Join(words, " "))
}

func (l *listing) addName(object types.Object) {
	name := object.Pkg().Name() + "." + object.Name()
	switch object := object.(type) {
	case *types.Const:
		l.add(name, "const", describe(object.Type()), "=", object.Val().ExactString())
	case *types.Var:
		l.add(name, "var", describe(object.Type()))
	case *types.TypeName:
		l.addType(name, object)
	default:
		l.add(name, describe(object.Type()))
	}
}

func (l *listing) addType(name string, object *types.TypeName) {
	of := types.Unalias(object.Type())
	if named, ok := of.(*types.Named); ok && object.IsAlias() && slices.Contains(l.paths, named.Obj().Pkg().Path()) {
		l.add(name, "type =", describe(of)) // Its fields and methods have lines under that name.
		return
	}
	switch underlying := of.Underlying().(type) {
	case *types.Struct:
		l.add(name, "type struct")
		l.addFields(name, underlying)
		of = types.NewPointer(of)
	case *types.Interface:
		l.add(name, "type interface")
	default:
		l.add(name, "type", describe(underlying))
		of = types.NewPointer(of)
	}
	for selection := range types.NewMethodSet(of).Methods() {
		if method := selection.Obj(); method.Exported() {
			l.add(name+"."+method.Name(), describe(method.Type()))
		}
	}
}

func (l *listing) addFields(name string, of *types.Struct) {
	for i := range of.NumFields() {
		field := of.Field(i)
		if !field.Exported() {
			continue
		}
		l.add(name+"."+field.Name(), "field", describe(field.Type()))
		if key, _, _ := strings.Cut(reflect.StructTag(of.Tag(i)).Get("json"), ","); key != "" && key != "-" {
			l.add(name+"."+field.Name(), "json", key)
		}
	}
}

// describe prints a type. It leaves out the names of a function's parameters, on which no caller depends.
func describe(of types.Type) string {
	if f, ok := of.(*types.Signature); ok && f.TypeParams() == nil {
		of = types.NewSignatureType(nil, nil, nil, unnamed(f.Params()), unnamed(f.Results()), f.Variadic())
	}
	return types.TypeString(of, (*types.Package).Name)
}

func unnamed(parameters *types.Tuple) *types.Tuple {
	var all []*types.Var
	for parameter := range parameters.Variables() {
		all = append(all, types.NewParam(token.NoPos, nil, "", parameter.Type()))
	}
	return types.NewTuple(all...)
}
