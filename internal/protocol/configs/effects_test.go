package configs_test

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/protocol/configs"
)

// applyNothing are the files that name configs for another purpose: the first has those of clients, and the others validate or convert.
var applyNothing = []string{
	"../../../internal/protocol/security/client.go",
	"../../../server/internal/adminapi/broker_change.go",
	"../../../internal/protocol/configs/named.go",
	"../../../internal/protocol/configs/rules.go",
	"../../../internal/protocol/configs/together.go",
	"../../../internal/protocol/configs/values.go",
}

// TestEffects compares the catalogue with the code: a config has an effect if, and only if, the code reads it.
func TestEffects(t *testing.T) {
	t.Parallel()
	named := namedInCode(t, "../../..")
	for _, c := range wholeCatalogue(t) {
		switch where := reader(named, c); {
		case where != "" && !c.Effect:
			t.Errorf("%s reads %s, which has no effect according to catalogue.tsv", where, c.Name)
		case where == "" && c.Effect:
			t.Errorf("the code does not read %s, which has an effect according to catalogue.tsv", c.Name)
		}
	}
}

// wholeCatalogue returns the configs of topics, brokers and groups, with the internal ones.
func wholeCatalogue(t *testing.T) (all []*configs.Config) {
	t.Helper()
	catalogue, err := os.ReadFile("catalogue.tsv")
	if err != nil {
		t.Fatal(err)
	}
	scopes := map[string]configs.Scope{"TOPIC": configs.Topic, "BROKER": configs.Broker, "GROUP": configs.Group}
	for line := range strings.Lines(string(catalogue)) {
		columns := strings.Split(line, "\t")
		if scope, known := scopes[columns[0]]; known {
			all = append(all, configs.Lookup(scope, columns[1]))
		}
	}
	return all
}

// reader returns a file that reads a config, or "". The default and the limits of a topic's or a group's config are read with that.
func reader(named map[string]string, c *configs.Config) string {
	if group, ok := strings.CutPrefix(c.Name, "group."); ok {
		for _, name := range []string{
			group, strings.Replace(group, ".min.", ".", 1), strings.Replace(group, ".max.", ".", 1), strings.Replace(group, ".max.", ".num.", 1),
		} {
			if configs.Lookup(configs.Group, name) != nil && named[name] != "" {
				return named[name]
			}
		}
	}
	if topic, ok := strings.CutPrefix(c.Doc, "The default of the topics' "); ok {
		return cmp.Or(named[strings.TrimSuffix(topic, ".")], named[c.Name])
	}
	return named[c.Name]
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
			case "advice", "integration", "bench", "processes", "testdata", ".git", "dist":
				return filepath.SkipDir
			}
			return nil
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"),
			slices.Contains(applyNothing, filepath.ToSlash(path)):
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
	return slices.ContainsFunc([]string{"server/", "internal/protocol/", "internal/engine/"}, func(folder string) bool {
		return strings.HasPrefix(filepath.ToSlash(path), "../../../"+folder)
	})
}

func isConfig(name string) bool {
	for _, s := range []configs.Scope{configs.Topic, configs.Broker, configs.Group} {
		if configs.Lookup(s, name) != nil {
			return true
		}
	}
	return false
}
