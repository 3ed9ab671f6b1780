// Package jaas reads the login configs of Java: the value of sasl.jaas.config, and files with named sections of such values.
// It also accepts much that Java refuses, such as a number without quotes.
package jaas

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// quoted ends with its line at the latest, as in Java's StreamTokenizer.
const quoted = `"(?:[^"\\\n]|\\(?s:.))*"?|'(?:[^'\\\n]|\\(?s:.))*'?`

var (
	lineEnds        = strings.NewReplacer("\r\n", "\n", "\r", "\n")
	quotedOrComment = regexp.MustCompile(quoted + `|//.*|(?s:/\*.*?(?:\*/|$))`)
	// valueOrComment also keeps a value without quotes whole, such as a URL or a password with two slashes.
	valueOrComment = regexp.MustCompile(`=\s*[^\s;"'/][^\s;"']*|` + quotedOrComment.String())
	// tokenText is a word with an optional value, or a sign.
	tokenText = regexp.MustCompile(`(` + quoted + `|[^\s=;{}"']+)(?:\s*=\s*(` + quoted + `|[^\s;"']+))?|\S`)
	escaped   = regexp.MustCompile(`(?s)\\(?:[0-3][0-7]{2}|[0-7]{1,2}|.)|["']$`)
)

// token is an option, a word or a sign. Its texts still have their quotes.
type token struct {
	name  string
	value string // "" unless it is an option
	line  int
}

// tokens leaves out the comments, which are the matches of keptOrComment that begin with a slash.
func tokens(text string, keptOrComment *regexp.Regexp) (all []token) {
	text = keptOrComment.ReplaceAllStringFunc(lineEnds.Replace(text), func(found string) string {
		if found[0] != '/' {
			return found
		}
		return " " + strings.Repeat("\n", strings.Count(found, "\n"))
	})
	line, counted := 1, 0
	for _, at := range tokenText.FindAllStringSubmatchIndex(text, -1) {
		line += strings.Count(text[counted:at[0]], "\n")
		counted = at[0]
		t := token{name: text[at[0]:at[1]], line: line}
		if hasValue := at[4] >= 0; hasValue {
			t.name, t.value = text[at[2]:at[3]], text[at[4]:at[5]]
		}
		all = append(all, t)
	}
	return all
}

func unquote(text string) string {
	if text[0] != '"' && text[0] != '\'' {
		return text
	}
	return escaped.ReplaceAllStringFunc(text[1:], func(escape string) string {
		if octal, err := strconv.ParseUint(escape[1:], 8, 8); err == nil {
			return string(rune(octal))
		}
		if isClosingQuote := len(escape) == 1; isClosingQuote {
			return ""
		}
		control, _ := strconv.Unquote(`"` + escape + `"`)
		return cmp.Or(control, escape[1:])
	})
}

// Options returns the options of all login modules in a config.
func Options(config string) map[string]string { return options(tokens(config, valueOrComment)) }

// Passwords returns the passwords in a config.
func Passwords(config string) (all []string) {
	for option, value := range Options(config) {
		if isLogin(option) && option != "username" {
			all = append(all, value)
		}
	}
	return all
}

// OptionsOf returns the options of the first login module of a class, which is named without its package.
func OptionsOf(class, config string) map[string]string {
	module := tokens(config, valueOrComment)
	start := slices.IndexFunc(module, func(t token) bool { return strings.HasSuffix(unquote(t.name), class) })
	if start < 0 {
		return nil
	}
	module = module[start:]
	if end := slices.IndexFunc(module, func(t token) bool { return t.name == ";" }); end >= 0 {
		module = module[:end]
	}
	return options(module)
}

func options(all []token) map[string]string {
	values := map[string]string{}
	for _, t := range all {
		if t.value != "" {
			values[unquote(t.name)] = unquote(t.value)
		}
	}
	return values
}
