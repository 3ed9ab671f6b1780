package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/command/control"
)

// This file writes the code for a verb in each language. generated_test.go says where the code goes.

// The types of arguments that the generated code of the wrappers and of the console can have.
var (
	wrapperTypes = []string{"node", "partition", "float64"}
	consoleTypes = []string{"node", "broker", "duration", "float64"}
)

func snakeCase(verb string) string { return strings.ReplaceAll(verb, "-", "_") }

func camelCase(verb string) string {
	words := strings.Split(verb, "-")
	for i := 1; i < len(words); i++ {
		words[i] = strings.ToUpper(words[i][:1]) + words[i][1:]
	}
	return strings.Join(words, "")
}

// describe returns the documentation of a method.
func describe(e control.Entry, spell func(verb string) string) string {
	if e.Undo == "" {
		return e.Short + "."
	}
	return fmt.Sprintf("%s. To undo this, call %s.", e.Short, spell(e.Undo))
}

// docString returns the text between the quotes of a Python method's documentation.
func docString(e control.Entry) string {
	const newLine = "\n        "
	if e.Caveat == "" {
		return describe(e, snakeCase)
	}
	return describe(e, snakeCase) + "\n" + newLine + strings.ReplaceAll(e.Caveat, "\n", newLine) + newLine
}

// docComment returns the comment of a method in Java or TypeScript.
func docComment(e control.Entry, indent string) string {
	if e.Caveat == "" {
		return indent + "/** " + describe(e, camelCase) + " */"
	}
	lines := "/**\n" + describe(e, camelCase) + "\n" + e.Caveat
	return indent + strings.ReplaceAll(lines, "\n", "\n"+indent+" * ") + "\n" + indent + " */"
}

// spelling is how a language declares an argument as a parameter, and how it passes the parameter
// to the command. NAME stands for the name of the argument.
type spelling struct{ declared, passed string }

// language has the spellings for each of the wrapperTypes, and for a repeated node.
type language map[string]spelling

// arguments returns the parameters of a cluster's method, and what the method passes after the verb.
func (l language) arguments(e control.Entry) (declared, passed []string) {
	for _, arg := range e.Args {
		s := l[arg.Type]
		if arg.Repeated {
			s = l[arg.Type+"..."]
		}
		declared = append(declared, strings.ReplaceAll(s.declared, "NAME", arg.Name))
		passed = append(passed, strings.ReplaceAll(s.passed, "NAME", arg.Name))
	}
	return declared, passed
}

// list separates items by commas.
func list(first string, rest []string) string {
	return strings.Join(append([]string{first}, rest...), ", ")
}

var python = language{
	"node":      {"NAME: Node | int", "NAME"},
	"node...":   {"*NAMEs: Node | int", "*NAMEs"},
	"partition": {"topic: str, partition: int", "_place(topic, partition)"},
	"float64":   {"NAME: float", "NAME"},
}

func pythonMethod(e control.Entry) string {
	const method = `    def %s(%s) -> None:
        """%s"""
        %s.run(%s)

`
	name := snakeCase(e.Name)
	doc := docString(e)
	verb := `"` + e.Name + `"`
	if e.Receiver == control.OnNode {
		return fmt.Sprintf(method, name, "self", doc, "self.cluster", verb+", self.name")
	}
	e.Args = slices.Clone(e.Args)
	for i := range e.Args {
		if e.Args[i].Name == "from" {
			e.Args[i].Name = "source" // The word from is reserved in Python.
		}
	}
	declared, passed := python.arguments(e)
	return fmt.Sprintf(method, name, list("self", declared), doc, "self", list(verb, passed))
}

var javaScript = language{
	"node":      {"NAME", "NAME"},
	"node...":   {"...NAMEs", "...NAMEs"},
	"partition": {"topic, partition", "place(topic, partition)"},
	"float64":   {"NAME", "NAME"},
}

func javaScriptMethod(e control.Entry) string {
	const method = `  /** @type {api.Cluster['%[1]s']} */
  async %[1]s(%[2]s) { await this.run(%[3]s) }

`
	name := camelCase(e.Name)
	verb := "'" + e.Name + "'"
	if e.Receiver == control.OnNode {
		return fmt.Sprintf("  async %s() { await cluster.run(%s, name) },\n", name, verb)
	}
	declared, passed := javaScript.arguments(e)
	return fmt.Sprintf(method, name, strings.Join(declared, ", "), list(verb, passed))
}

var typeScript = language{
	"node":      {declared: "NAME: Node | number"},
	"node...":   {declared: "...NAMEs: (Node | number)[]"},
	"partition": {declared: "topic: string, partition: number"},
	"float64":   {declared: "NAME: number"},
}

func typeScriptMethod(e control.Entry) string {
	var declared []string
	if e.Receiver == control.OnCluster {
		declared, _ = typeScript.arguments(e)
	}
	return fmt.Sprintf("%s\n  %s(%s): Promise<void>\n", docComment(e, "  "), camelCase(e.Name), strings.Join(declared, ", "))
}

// typeScriptVerbs returns the first words of all commands as the members of a union.
func typeScriptVerbs() string {
	const perLine = 10
	names := slices.Sorted(maps.Keys(control.Verbs))
	names = slices.DeleteFunc(names, func(name string) bool { return strings.Contains(name, " ") })
	var union strings.Builder
	for line := range slices.Chunk(names, perLine) {
		fmt.Fprintf(&union, "  | '%s'\n", strings.Join(line, "' | '"))
	}
	return union.String()
}

var java = language{
	"node":      {"Node NAME", "NAME"},
	"node...":   {"Node... NAMEs", "List.of(NAMEs)"},
	"partition": {"String topic, int partition", `topic + "/" + partition`},
	"float64":   {"double NAME", "NAME"},
}

func javaMethod(e control.Entry) string {
	const method = `%s
    public void %s(%s) {
        %s(%s);
    }

`
	name := camelCase(e.Name)
	doc := docComment(e, "    ")
	verb := `"` + e.Name + `"`
	if e.Receiver == control.OnNode {
		return fmt.Sprintf(method, doc, name, "", "cluster.run", verb+", name")
	}
	declared, passed := java.arguments(e)
	return fmt.Sprintf(method, doc, name, strings.Join(declared, ", "), "ask", list(verb, passed))
}

// consoleCalls returns the JavaScript with which the console writes a step of a replay as Go code.
func consoleCalls() string {
	var calls strings.Builder
	for _, e := range control.Table(nil) {
		if e.Go != "" {
			fmt.Fprintf(&calls, "  '%s': %s,\n", e.Name, consoleCall(e))
		}
	}
	return calls.String()
}

func consoleCall(e control.Entry) string {
	if e.Receiver == control.OnNode {
		return fmt.Sprintf("onNodes('%s()')", e.Go)
	}
	if len(e.Args) == 0 {
		return fmt.Sprintf("() => onCluster('%s')", e.Go)
	}
	var passed []string
	for i, arg := range e.Args {
		switch arg.Type {
		case "node":
			passed = append(passed, "...nodesOf(s)")
		case "duration":
			passed = append(passed, fmt.Sprintf("duration(s.args[%d])", i))
		case "broker":
			passed = append(passed, fmt.Sprintf("+s.args[%d]", i))
		default:
			passed = append(passed, fmt.Sprintf("s.args[%d]", i))
		}
	}
	// The step has the nodes of all its arguments in one list.
	passed = slices.Compact(passed)
	return fmt.Sprintf("s => onCluster(%s)", list("'"+e.Go+"'", passed))
}
