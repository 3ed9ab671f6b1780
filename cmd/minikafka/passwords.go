package main

import (
	"cmp"
	"encoding/xml"
	"html"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

const masked = "***"

var (
	// secretSetting splits name=value if the name is that of a password: a config of Kafka, or an argument of a program.
	secretSetting = regexp.MustCompile(`(?is)^([^=]*(?:password|secret|passphrase|jaas\.config|(?:secret|master|keystore)\.key|` +
		`certificate\.chain|\.certificates)\s*=)(.+)$`)
	// ordinaryWord is a password that a report may also have with another meaning, such as the name of a topic.
	ordinaryWord = regexp.MustCompile(`^(\pL*|.{0,5})$`)
)

// passwords maps the texts that show a password to their masks.
type passwords map[string]string

// findPasswords takes the values of --user, and the other words of a command line that may be settings.
func findPasswords(users []string, words ...[]string) passwords {
	p := passwords{}
	for _, user := range users {
		name, password, _ := strings.Cut(user, ":")
		p.add("--user ", name+":", password)
	}
	for _, word := range slices.Concat(words...) {
		if m := secretSetting.FindStringSubmatch(word); m != nil {
			p.add("", m[1], m[2])
		}
	}
	return p
}

// add masks a password in its word of a replay line. Unless it is an ordinary word, it is also masked elsewhere, as in a program's output.
func (p passwords) add(flag, name, password string) {
	p[flag+shellWord(name+password)] = flag + shellWord(name+masked)
	if !ordinaryWord.MatchString(password) {
		p[password] = masked
	}
}

// masking returns a function that writes the same page or XML as write, but without the passwords. CI publishes such files,
// and masks secrets only in its log.
func (p passwords) masking(write func(io.Writer) error) func(io.Writer) error {
	var pairs []string
	longestFirst := func(a, b string) int { return cmp.Compare(len(b), len(a)) } // One password may begin with another.
	for _, text := range slices.SortedFunc(maps.Keys(p), longestFirst) {
		pairs = append(pairs, asInHTML(text), asInHTML(p[text]), asInXML(text), asInXML(p[text]))
	}
	return func(w io.Writer) error {
		var document strings.Builder
		if err := write(&document); err != nil {
			return err
		}
		_, err := strings.NewReplacer(pairs...).WriteString(w, document.String())
		return err
	}
}

// asInHTML escapes text as html/template does.
func asInHTML(text string) string { return strings.ReplaceAll(html.EscapeString(text), "+", "&#43;") }

// asInXML escapes text as encoding/xml does.
func asInXML(text string) string {
	var escaped strings.Builder
	_ = xml.EscapeText(&escaped, []byte(text)) // a strings.Builder takes all
	return escaped.String()
}
