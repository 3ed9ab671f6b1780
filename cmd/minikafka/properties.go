package main

import (
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/command/properties"
	"github.com/minikafka/minikafka/internal/protocol/security"
)

var (
	// ofLibrdkafka finds configs that Java's clients do not have.
	ofLibrdkafka = regexp.MustCompile(`\b(sasl\.(username|password)|ssl\.(ca|key|certificate)\.location)\s*=`)
	comment      = regexp.MustCompile(`(^|[\r\n])\s*[#!][^\r\n]*`)
	// verbatim finds the values in which librdkafka takes a backslash as it is.
	verbatim = regexp.MustCompile(`\.(username|password|location)\s*=[^\r\n]*`)
)

// readClientConfigs reads the file of --command-config, which is for Java's clients or for librdkafka.
func readClientConfigs(path string) (all security.ClientConfigs, err error) {
	if path == "" {
		return nil, nil
	}
	text, err := properties.ReadText(path)
	if err != nil {
		return nil, fmt.Errorf("--command-config: %w", err)
	}
	if ofLibrdkafka.MatchString(comment.ReplaceAllString(text, "")) {
		text = verbatim.ReplaceAllStringFunc(text, strings.NewReplacer(`\`, `\\`).Replace)
	}
	if all, err = properties.Parse(text); err == nil {
		err = properties.Resolve(all, os.Getenv)
	}
	if err != nil {
		return nil, fmt.Errorf("--command-config %s: %w", path, err)
	}
	return all, nil
}

// addresses reads lists of host:port as Kafka does: blanks and a scheme such as PLAINTEXT:// are dropped.
func addresses(values ...string) []string {
	all := lists.Split(strings.Join(values, ","))
	for i, address := range all {
		if _, rest, has := strings.Cut(address, "://"); has {
			all[i] = rest
		}
	}
	return all
}
