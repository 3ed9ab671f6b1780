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
	// quotedOrSlash also lets a single slash begin a comment, as Java does.
	quotedOrSlash = regexp.MustCompile(quotedOrComment.String() + `|/.*`)
)

// Section returns the first of the named sections that a file has, as a value for sasl.jaas.config, or "". It fills in ${name}
// from Java's system properties. It refuses what Java refuses, and its errors quote no value.
func Section(file string, properties map[string]string, names ...string) (config string, err error) {
	all := tokens(file, quotedOrSlash)
	if err := checkSyntax(all); err != nil {
		return "", err
	}
	var words []string
	for _, t := range section(all, names) {
		if t.value == "" {
			words = append(words, t.name)
			continue
		}
		value, missing := expand(unquote(t.value), properties)
		if len(missing) > 0 && isLogin(unquote(t.name)) { // Elsewhere it may be one of Java's own, such as user.home.
			return "", fmt.Errorf("line %d: %q has no value: add %q to KAFKA_OPTS", t.line, "${"+missing[0]+"}", "-D"+missing[0]+"=VALUE")
		}
		words = append(words, t.name+`="`+escapes.Replace(value)+`"`)
	}
	return strings.Join(words, " "), nil
}

// isLogin reports whether an option says who may log in.
func isLogin(option string) bool {
	return strings.HasPrefix(option, "user_") || option == "username" || option == "password"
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

// checkSyntax returns the first mistake in a file.
func checkSyntax(all []token) error {
	at := atSection
	seen := map[string]bool{}
	for _, t := range all {
		next, fits := grammar[at][t.kind()]
		switch {
		case strings.HasPrefix(t.name, "#"):
			return fmt.Errorf("line %d: # does not begin a comment: write // instead", t.line)
		case !fits:
			return fmt.Errorf("line %d: Kafka expects %s there", t.line, at)
		case at == atSection && seen[unquote(t.name)]:
			return fmt.Errorf("line %d: an earlier section has the same name: remove one", t.line)
		case at == atSection:
			seen[unquote(t.name)] = true
		}
		at = next
	}
	if at != atSection {
		return fmt.Errorf("its last section has no end: Kafka expects %s there", at)
	}
	return nil
}
