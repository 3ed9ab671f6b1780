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

	"github.com/minikafka/minikafka/internal/base/jaas"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/server/cluster"
)

const masked = "***"

var (
	// secretSetting splits name=value if the name is that of a password: a config of Kafka, or an argument of a program.
	secretSetting = regexp.MustCompile(`(?is)^[^=]*(?:password|secret|passphrase|jaas\.config|(?:secret|master|keystore)\.key|` +
		`certificate\.chain|\.certificates)\s*=(.+)$`)
	// ordinaryWord is a password that may also be part of another word.
	ordinaryWord = regexp.MustCompile(`^([A-Za-z]+|\w{1,5})$`)
	// quotesOfShell are those around a result of [process.Quote].
	quotesOfShell = regexp.MustCompile(`^\^?['"]|\^?['"]$`)
	// onlyMarkup tells markup from a password.
	onlyMarkup = regexp.MustCompile(`^(` + tags + `|` + entity + `)$`)
)

// The markup of a page or of XML, in which no password is masked. The values of three attributes count as text.
const (
	tags   = `(?s:<style>.*?</style>)|[<"][^>]*?(?: (?:value|message|title)="|>)`
	entity = `&#?\w+;`
)

// findPasswords takes the values of --user, and other words that may be settings.
func findPasswords(users []string, words ...[]string) (found []string) {
	for _, user := range users {
		_, password, _ := strings.Cut(user, ":")
		found = append(found, password)
	}
	for _, word := range slices.Concat(words...) {
		if m := secretSetting.FindStringSubmatch(word); m != nil {
			found = append(found, m[1])
			found = append(found, jaas.Passwords(m[1])...)
		}
	}
	return found
}

// passwordsOf returns the passwords of a cluster, which may come from Kafka's settings.
func passwordsOf(o cluster.Options) []string {
	var settings []string
	for name, value := range o.Configs {
		settings = append(settings, name+"="+value)
	}
	return slices.AppendSeq(findPasswords(nil, settings), maps.Values(o.Users))
}

// masking returns a function that writes the same page or XML as write, but without the passwords. CI publishes such files,
// and masks secrets only in its log.
//
// A password that is also the name of a topic is masked only behind its user or its config. A masked topic would give it away.
func masking(write func(io.Writer) error, passwords []string, topics ...cluster.Topic) func(io.Writer) error {
	var pairs []string
	for _, topic := range topics {
		if slices.Contains(passwords, topic.Name) {
			passwords = lists.Filter(passwords, func(password string) bool { return password != topic.Name })
			pairs = append(pairs, ":"+topic.Name, ":"+masked, "="+topic.Name, "="+masked)
		}
	}
	pattern := regexp.MustCompile(strings.Join(slices.Concat([]string{tags}, patternsOf(passwords), []string{entity}), "|"))
	return func(w io.Writer) error {
		var document strings.Builder
		if err := write(&document); err != nil {
			return err
		}
		_, err := strings.NewReplacer(pairs...).WriteString(w, pattern.ReplaceAllStringFunc(document.String(), func(found string) string {
			if onlyMarkup.MatchString(found) {
				return found
			}
			return masked
		}))
		return err
	}
}

// patternsOf returns a pattern for each way in which a file may spell a password.
func patternsOf(passwords []string) (patterns []string) {
	for _, password := range passwords {
		if ordinaryWord.MatchString(password) {
			patterns = append(patterns, `\b`+password+`\b`)
		} else if strings.TrimSpace(password) != "" {
			password = string([]rune(password)) // A pattern must be UTF-8.
			inReplay := quotesOfShell.ReplaceAllString(process.Quote(password), "")
			for _, text := range []string{password, inReplay} {
				patterns = append(patterns, regexp.QuoteMeta(asInHTML(text)), regexp.QuoteMeta(asInXML(text)))
			}
		}
	}
	slices.SortFunc(patterns, func(a, b string) int { return cmp.Compare(len(b), len(a)) }) // One password may begin with another.
	return patterns
}

// asInHTML escapes text as html/template does.
func asInHTML(text string) string { return strings.ReplaceAll(html.EscapeString(text), "+", "&#43;") }

// asInXML escapes text as encoding/xml does.
func asInXML(text string) string {
	var escaped strings.Builder
	_ = xml.EscapeText(&escaped, []byte(text)) // a strings.Builder takes all
	return escaped.String()
}
