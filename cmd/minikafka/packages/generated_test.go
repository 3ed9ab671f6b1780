package main

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/testkit/golden"
)

const (
	sdk     = "../../../sdk/"
	javaDir = sdk + "java/src/main/java/io/github/minikafka/"
)

// part is a generated part of a file whose rest is written by hand.
type part struct {
	path string
	// place matches the part. Its first group is what is generated.
	place *regexp.Regexp
	text  string
}

// between returns the part between the comments "Generated NAME" and "End of generated NAME".
func between(path, name, text string) part {
	place := regexp.MustCompile(`(?s)Generated ` + name + `: [^\n]*\n(.*?) *(?:#|//) End of generated ` + name)
	return part{path, place, text}
}

func parts() []part {
	return []part{
		between(sdk+"python/minikafka/_handles.py", "node methods", "\n"+forEach(control.OnNode, pythonMethod)),
		between(sdk+"python/minikafka/_cluster.py", "cluster methods", "\n"+forEach(control.OnCluster, pythonMethod)),
		between(sdk+"node/handles.js", "node methods", forEach(control.OnNode, javaScriptMethod)),
		between(sdk+"node/cluster.js", "cluster methods", "\n"+forEach(control.OnCluster, javaScriptMethod)),
		between(sdk+"node/index.d.ts", "node methods", forEach(control.OnNode, typeScriptMethod)),
		between(sdk+"node/index.d.ts", "cluster methods", forEach(control.OnCluster, typeScriptMethod)),
		between(sdk+"node/index.d.ts", "verbs", typeScriptVerbs()),
		between(javaDir+"Node.java", "node methods", "\n"+forEach(control.OnNode, javaMethod)),
		between(javaDir+"Minikafka.java", "cluster methods", "\n"+forEach(control.OnCluster, javaMethod)),
		between("../../../internal/command/console/page/golang.js", "calls", consoleCalls()),
	}
}

// forEach joins what write returns for the verbs of a receiver.
func forEach(receiver control.Receiver, write func(control.Entry) string) string {
	var all strings.Builder
	for _, e := range control.Table(nil) {
		if e.Receiver == receiver {
			all.WriteString(write(e))
		}
	}
	return all.String()
}

// TestGeneratedCode fails if the generated parts do not follow their sources. It is not parallel,
// because with -update it writes files that other tests read.
func TestGeneratedCode(t *testing.T) {
	if err := checkPlainVerbs(); err != nil {
		t.Fatal(err)
	}
	for _, p := range parts() {
		golden.File{Path: p.path, Part: p.place}.Check(t, p.text)
	}
}

// checkPlainVerbs returns an error for the first entry of the table that asks for code that cannot be generated.
func checkPlainVerbs() error {
	for _, e := range control.Table(nil) {
		if e.Receiver == "" && e.Go == "" {
			continue
		}
		if len(e.Options) > 0 || strings.Contains(e.Name, " ") {
			return fmt.Errorf("%s has flags or is a subcommand: leave out Receiver and Go, and write its methods by hand", e.Name)
		}
		if err := checkReceiver(e); err != nil {
			return err
		}
		if err := checkGo(e); err != nil {
			return err
		}
	}
	return nil
}

func checkReceiver(e control.Entry) error {
	takesOnlyNode := len(e.Args) == 1 && e.Args[0].Type == "node"
	if e.Receiver == control.OnNode && !takesOnlyNode {
		return fmt.Errorf("%s is a method of a node, so NODE must be its only argument", e.Name)
	}
	for _, arg := range e.Args {
		plain := slices.Contains(wrapperTypes, arg.Type) && !arg.Optional
		if e.Receiver != "" && !plain {
			return fmt.Errorf("%s: generated methods take only required arguments of the types %v, unlike %s", e.Name, wrapperTypes, arg.Name)
		}
	}
	return nil
}

func checkGo(e control.Entry) error {
	if e.Go == "" {
		return nil
	}
	receiver := reflect.TypeFor[*minikafka.Cluster]()
	if e.Receiver == control.OnNode {
		receiver = reflect.TypeFor[*minikafka.Node]()
	}
	if _, found := receiver.MethodByName(e.Go); !found {
		return fmt.Errorf("%s: %v has no method %s", e.Name, receiver, e.Go)
	}
	for _, arg := range e.Args {
		if !slices.Contains(consoleTypes, arg.Type) {
			return fmt.Errorf("%s: generated Go code takes only arguments of the types %v, unlike %s", e.Name, consoleTypes, arg.Name)
		}
	}
	return nil
}
