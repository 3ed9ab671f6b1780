// Package typo finds the config that a user may have meant. Its advice is for minikafka's own messages, since clients get Kafka's.
package typo

import (
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/spelling"
	"github.com/minikafka/minikafka/server/configs"
)

var separators = strings.NewReplacer("_", ".", "-", ".")

// Hint returns " (did you mean NAME?)" for a mistyped config. It returns "" if the config is known, or if no name is near.
func Hint(scope configs.Scope, name string) string {
	base := configs.Base(name)
	if configs.Lookup(scope, base) != nil {
		return ""
	}
	names := lists.Map(configs.All(scope), func(c *configs.Config) string { return c.Name })
	meant := spelling.Nearest(separators.Replace(strings.ToLower(base)), names)
	if len(meant) == 0 {
		return ""
	}
	listener := strings.TrimSuffix(name, base)
	return " (did you mean " + listener + strings.Join(meant, " or "+listener) + "?)"
}

// OfTopic returns the [Hint] for each of a topic's configs.
func OfTopic(values map[string]string) string {
	names := slices.Sorted(maps.Keys(values))
	return strings.Join(lists.Map(names, func(name string) string { return Hint(configs.Topic, name) }), "")
}
