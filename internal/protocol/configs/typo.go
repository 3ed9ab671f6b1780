package configs

import (
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/spelling"
)

// separators replaces what people write in the place of the dots in a name.
var separators = strings.NewReplacer("_", ".", "-", ".")

// Hint returns " (did you mean NAME?)" for a mistyped config. It returns "" if the config is known, or if no name is near.
func Hint(scope Scope, name string) string {
	base := Base(name)
	if Lookup(scope, base) != nil {
		return ""
	}
	names := lists.Map(All(scope), func(c *Config) string { return c.Name })
	meant := spelling.Nearest(separators.Replace(strings.ToLower(base)), names)
	if len(meant) == 0 {
		return ""
	}
	listener := strings.TrimSuffix(name, base)
	return " (did you mean " + listener + strings.Join(meant, " or "+listener) + "?)"
}

// HintForTopic returns the [Hint] for each of a topic's configs.
func HintForTopic(values map[string]string) string {
	names := slices.Sorted(maps.Keys(values))
	return strings.Join(lists.Map(names, func(name string) string { return Hint(Topic, name) }), "")
}
