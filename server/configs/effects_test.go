package configs_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/server/configs"
)

// TestEffects compares the catalogue with the code: a config that the code reads has an
// effect. TestDocument checks the opposite.
func TestEffects(t *testing.T) {
	t.Parallel()
	for name, where := range namedInCode(t, "../..") {
		known := false
		for _, s := range []configs.Scope{configs.Topic, configs.Broker, configs.Group} {
			c := configs.Lookup(s, name)
			known = known || c != nil && (c.Effect || c.Internal)
		}
		if !known {
			t.Errorf("%s reads %s, which has no effect according to catalogue.tsv", where, name)
		}
	}
}

// reads reports whether the code reads a config. The default of a topic's or a group's
// config is read with that.
func reads(named map[string]string, c *configs.Config) bool {
	if group, ok := strings.CutPrefix(c.Name, "group."); ok {
		if g := configs.Lookup(configs.Group, group); g != nil && g.Broker == c.Name && named[group] != "" {
			return true
		}
		for _, limited := range []string{
			strings.Replace(group, ".min.", ".", 1), strings.Replace(group, ".max.", ".", 1), strings.Replace(group, ".max.", ".num.", 1),
		} {
			if configs.Lookup(configs.Group, limited) != nil {
				return true // package configs applies it
			}
		}
	}
	if topic, ok := strings.CutPrefix(c.Doc, "The default of the topics' "); ok {
		return named[strings.TrimSuffix(topic, ".")] != ""
	}
	return named[c.Name] != ""
}

// fields returns the configs by the names of their fields in the settings.
func fields() map[string]string {
	all := map[string]string{}
	for _, s := range []any{configs.TopicSettings{}, configs.BrokerSettings{}} {
		for f := range reflect.TypeOf(s).Fields() {
			all[f.Name] = f.Tag.Get("config")
		}
	}
	all["LogAppendTime"] = all["MessageTimestampType"] // read by a method
	return all
}

// namedInCode returns the configs that the code reads, by a string literal or by a field
// of the settings, with the file that does.
func namedInCode(t *testing.T, root string) map[string]string {
	t.Helper()
	named, fields := map[string]string{}, fields()
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir():
			switch d.Name() {
			case "configs", "advice", "integration", "bench", "cmd", "serverconfig", "processes", "testdata", ".git", "dist":
				return filepath.SkipDir
			}
			return nil
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"),
			strings.HasSuffix(filepath.ToSlash(path), "security/client.go"): // has configs of clients
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.BasicLit:
				if name, err := strconv.Unquote(n.Value); err == nil && (strings.Contains(name, ".") || name == "listeners") && isConfig(name) {
					named[name] = path
				}
			case *ast.SelectorExpr:
				if name := fields[n.Sel.Name]; name != "" && usesSettings(path) {
					named[name] = path
				}
			}
			return true
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return named
}

// usesSettings reports whether a file may use the settings.
func usesSettings(path string) bool {
	return strings.HasPrefix(filepath.ToSlash(path), "../../server/")
}

func isConfig(name string) bool {
	for _, s := range []configs.Scope{configs.Topic, configs.Broker, configs.Group} {
		if configs.Lookup(s, name) != nil {
			return true
		}
	}
	return false
}
