package jaas

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	// javaWord is a name or a value that Java accepts in a file.
	javaWord = regexp.MustCompile(`(?s)^(?:"(?:[^"\\]|\\.)*"|[A-Za-z$_*[:^ascii:]][\w$*.[:^ascii:]-]*)$`)
	// placeholder is ${name}, or ${{text}}, which Java leaves as it is.
	placeholder = regexp.MustCompile(`\$\{\{.*?(?:\}\}|$)|\$\{[^}]*\}`)
	escapes     = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`)
)

// Section returns the first of the named sections that a file has, as a value for sasl.jaas.config, or "". It fills in ${name}
// from Java's system properties. The warnings say where the file may not be read as its author means it. They quote no value.
func Section(file string, properties map[string]string, names ...string) (config string, warnings []string) {
	all := tokens(file, quotedOrComment)
	if warning := checkSyntax(all); warning != "" {
		warnings = append(warnings, warning)
	}
	var words []string
	for _, t := range section(all, names) {
		if t.value == "" {
			words = append(words, t.name)
			continue
		}
		value, missing := expand(unquote(t.value), properties)
		for _, name := range missing {
			warnings = append(warnings, fmt.Sprintf("line %d: %q has no value, and stays as it is: add %q to KAFKA_OPTS",
				t.line, "${"+name+"}", "-D"+name+"=VALUE"))
		}
		words = append(words, t.name+`="`+escapes.Replace(value)+`"`)
	}
	return strings.Join(words, " "), warnings
}

// section returns the tokens between the braces of the first named section that has any.
func section(all []token, names []string) []token {
	sections := map[string][]token{}
	current := ""
	for i, t := range all {
		switch {
		case t.name == "{" && i > 0:
			current = unquote(all[i-1].name)
			sections[current] = nil
		case t.name == "}":
			current = ""
		default:
			sections[current] = append(sections[current], t)
		}
	}
	for _, name := range names {
		if sections[name] != nil {
			return sections[name]
		}
	}
	return nil
}

// expand fills in the placeholders of a value (PropertyExpander), and returns the names of those that it cannot.
func expand(value string, properties map[string]string) (expanded string, missing []string) {
	expanded = placeholder.ReplaceAllStringFunc(value, func(text string) string {
		name := text[len("${") : len(text)-1]
		property, isSet := properties[name]
		switch {
		case strings.HasPrefix(text, "${{"):
			return text
		case name == "/":
			return string(filepath.Separator)
		case !isSet, property == "" && text == value: // Java refuses a value that becomes empty.
			missing = append(missing, name)
			return text
		}
		return property
	})
	return expanded, missing
}

// place is a place in a file, named after what Java expects there.
type place string

const (
	atSection place = "the name of a section"
	atBrace   place = "{"
	atModule  place = "a login module or }"
	atFlag    place = "required, requisite, sufficient or optional"
	atOption  place = `name="value" or a semicolon`
	atEnd     place = "a semicolon"
)

// grammar has the place that follows each kind of token.
var grammar = map[place]map[string]place{
	atSection: {"word": atBrace},
	atBrace:   {"{": atModule},
	atModule:  {"word": atFlag, "}": atEnd},
	atFlag:    {"flag": atOption},
	atOption:  {"option": atOption, ";": atModule},
	atEnd:     {";": atSection},
}

func (t token) kind() string {
	switch {
	case t.value != "" && javaWord.MatchString(t.name) && javaWord.MatchString(t.value):
		return "option"
	case t.value != "":
		return "invalid"
	case slices.Contains([]string{"required", "requisite", "sufficient", "optional"}, strings.ToLower(unquote(t.name))):
		return "flag"
	case javaWord.MatchString(t.name):
		return "word"
	}
	return t.name
}

// checkSyntax describes the first mistake in a file, or returns "".
func checkSyntax(all []token) string {
	at := atSection
	seen := map[string]bool{}
	for _, t := range all {
		next, fits := grammar[at][t.kind()]
		switch {
		case strings.HasPrefix(t.name, "#"):
			return fmt.Sprintf("line %d: # does not begin a comment, so the rest of the line counts: write // instead", t.line)
		case !fits:
			return fmt.Sprintf("line %d may be misread: correct it, because Kafka expects %s there", t.line, at)
		case at == atSection && seen[unquote(t.name)]:
			return fmt.Sprintf("line %d: this section replaces an earlier one of the same name, which Kafka refuses: remove one", t.line)
		case at == atSection:
			seen[unquote(t.name)] = true
		}
		at = next
	}
	if at != atSection {
		return fmt.Sprintf("its last section has no end: complete it, because Kafka expects %s there", at)
	}
	return ""
}
