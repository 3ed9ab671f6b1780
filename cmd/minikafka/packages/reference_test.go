package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// This file writes the references in docs/reference: the public declarations of each language, with their comments and
// without their bodies. It relies on the layout that the sources have.

func source(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// section returns a heading with a block of code.
func section(title, language, code string) string {
	return fmt.Sprintf("\n## %s\n\n```%s\n%s\n```\n", title, language, strings.TrimSpace(code))
}

// requireAll fails unless a reference has every name that a plainer search finds in the source, so that a declaration
// with an unusual layout is not left out silently.
func requireAll(t *testing.T, code, reference string, declared *regexp.Regexp) {
	t.Helper()
	for _, m := range declared.FindAllStringSubmatch(code, -1) {
		if strings.Count(reference, m[0]) < strings.Count(code, m[0]) {
			t.Errorf("the reference lacks %q", m[0])
		}
	}
}

var (
	// pythonTop matches a class, a function or a type alias, up to the next statement that is not indented.
	pythonTop = regexp.MustCompile(`(?m)^(?:class |def )?(\w+)(?:[(:]| = (?:Literal|str \|)).*\n(?:(?:[ )\]].*)?\n)*`)
	// pythonMember matches a method with its docstring, an attribute that a method sets, a field, or the docstring of a class.
	pythonMember = regexp.MustCompile(`(?m)` +
		`^(?:    @property\n)?    def (?P<method>\w+)\((?s:.*?)\) -> .*:\n(?:        """(?s:.*?)"""\n)?` +
		`|^        self\.(?P<attribute>[a-z]\w*: .*?) = .*?(?P<comment>  # .*)?\n(?:        (?P<about>""".*""")\n)?` +
		`|^    (?:[a-z]\w*: |""").*\n`)
	pythonFunction = regexp.MustCompile(`(?s)^def .*?:\n    """.*?"""\n`)
	pythonPublic   = regexp.MustCompile(`(?m)^    def [a-z]\w*\(`)
)

func pythonReference(t *testing.T) string {
	t.Helper()
	var page, aliases strings.Builder
	for _, file := range []string{"_cluster", "_handles", "_explore", "_report", "_state"} {
		for _, m := range pythonTop.FindAllStringSubmatch(source(t, sdk+"python/minikafka/"+file+".py"), -1) {
			switch code, name := m[0], m[1]; {
			case name == "explore":
				page.WriteString(section(name, "python", pythonFunction.FindString(code)))
			case file == "_explore" || strings.HasPrefix(code, "def "):
			case strings.HasPrefix(code, "class "):
				class := pythonClass(code)
				requireAll(t, code, class, pythonPublic)
				page.WriteString(section(strings.TrimPrefix(name, "_"), "python", class))
			default:
				aliases.WriteString(strings.TrimSuffix(strings.TrimSpace(code), "  # fmt: skip") + "\n")
			}
		}
	}
	return page.String() + section("Type aliases", "python", aliases.String())
}

func pythonClass(code string) string {
	header, body, _ := strings.Cut(code, "\n")
	var fields, methods strings.Builder
	for _, m := range pythonMember.FindAllStringSubmatch(body, -1) {
		group := func(name string) string { return m[pythonMember.SubexpIndex(name)] }
		switch method := group("method"); {
		case group("attribute") != "":
			fmt.Fprintf(&fields, "    %s%s\n", group("attribute"), group("comment"))
			if group("about") != "" {
				fmt.Fprintf(&fields, "    %s\n", group("about"))
			}
		case method == "":
			fields.WriteString(regexp.MustCompile(` = field\(\S*`).ReplaceAllString(m[0], ""))
		case strings.HasSuffix(m[0], `"""`+"\n") && (method[0] != '_' || strings.HasSuffix(method, "__")):
			methods.WriteString("\n" + m[0])
		case method[0] != '_':
			methods.WriteString("\n" + strings.TrimSuffix(m[0], "\n") + " ...\n")
		}
	}
	return header + "\n" + fields.String() + methods.String()
}

var (
	generatedMark = regexp.MustCompile(`(?m)^ *// (Generated|End of generated) .*\n|^/// .*\n|^  private .*\n`)
	// typeScriptTop matches an exported declaration with its comment, up to an empty line before the next one.
	typeScriptTop    = regexp.MustCompile(`(?m)^(?:/\*\*(?s:.*?)\*/\n)?export (\w+) (\w+).*\n(?:\n?(?:[ }]|export function).*\n)*`)
	typeScriptPublic = regexp.MustCompile(`(?m)^export \w+ \w+|^  \w+\(`)
)

func nodeReference(t *testing.T) string {
	t.Helper()
	code := generatedMark.ReplaceAllString(source(t, sdk+"node/index.d.ts"), "")
	var functions, classes, aliases strings.Builder
	for _, m := range typeScriptTop.FindAllStringSubmatch(code, -1) {
		switch m[1] {
		case "function", "const":
			functions.WriteString(m[0] + "\n")
		case "type":
			aliases.WriteString(m[0] + "\n")
		default:
			classes.WriteString(section(m[2], "ts", m[0]))
		}
	}
	page := section("Functions", "ts", functions.String()) + classes.String() + section("Type aliases", "ts", aliases.String())
	requireAll(t, code, page, typeScriptPublic)
	return page
}

var (
	// javaMember matches a public declaration with its comment, or the end of a class.
	javaMember = regexp.MustCompile(`(?m)^(?P<comment> */\*\*(?:[^*]|\*[^/])*\*/\n)?(?P<annotations>(?: *@.*\n)*)` +
		`(?P<declaration> *public (?:enum [^}]*}|.* default [^;]*|[^{=;]*))`)
	javaTag    = regexp.MustCompile(`\{@(?:link|code) #?([^}]*)}`)
	javaPublic = regexp.MustCompile(`(?m)^ *public [^{=;(\n]*\w`)
)

func javaReference(t *testing.T) string {
	t.Helper()
	paths, err := filepath.Glob(javaDir + "*.java")
	if err != nil {
		t.Fatal(err)
	}
	first := []string{"MinikafkaExtension", "Minikafka", "Options", "spring/EmbeddedMinikafka", "Node"}
	var rest []string
	for _, path := range paths {
		if name := strings.TrimSuffix(filepath.Base(path), ".java"); !slices.Contains(first, name) {
			rest = append(rest, name)
		}
	}
	var page strings.Builder
	for _, name := range slices.Concat(first, rest) {
		code := source(t, javaDir+name+".java")
		if !strings.Contains(code, "\npublic ") {
			continue
		}
		class := javaClass(code)
		requireAll(t, regexp.MustCompile(`@Override\n.*`).ReplaceAllString(code, ""), class, javaPublic)
		page.WriteString(section(filepath.Base(name), "java", class))
	}
	return page.String()
}

// javaClass leaves out the methods that JUnit calls, and those of Object.
func javaClass(code string) string {
	var class strings.Builder
	previousHasComment := false
	for _, m := range javaMember.FindAllStringSubmatch(code, -1) {
		comment, annotations, declaration := m[1], m[2], strings.TrimRight(m[3], " ")
		if strings.Contains(annotations, "@Override") && !strings.Contains(declaration, "close()") {
			continue
		}
		if comment != "" || previousHasComment {
			class.WriteString("\n")
		}
		previousHasComment = comment != ""
		class.WriteString(javaTag.ReplaceAllString(comment, "$1") + declaration + "\n")
	}
	return class.String()
}
