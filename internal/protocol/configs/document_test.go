package configs_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/internal/testkit/golden"
	"github.com/minikafka/minikafka/server/cluster"
)

const documentPath = "../../../docs/reference/CONFIGS.md"

// document returns docs/reference/CONFIGS.md as the catalogue has it.
func document(t *testing.T) string {
	t.Helper()
	all := wholeCatalogue(t)
	slices.SortFunc(all, func(a, b *configs.Config) int { return strings.Compare(a.Name, b.Name) })
	var b strings.Builder
	b.WriteString(`# Configs

minikafka knows every config of Apache Kafka 4.4.0. The ones in these tables have an effect. The others are only validated, stored and shown by
` + "`DescribeConfigs`" + `. However, the start [refuses a config about security](SECURITY.md#configs-that-are-refused) that would have no effect.
Ids, racks, addresses and directories are set by options such as ` + "`minikafka.Racks`" + `.

The defaults are Kafka's, except that some timeouts and intervals are shorter, so that tests are fast. For these, the tables show
both defaults. ` + "`KafkaTimings`" + ` and ` + "`--timings kafka`" + ` choose Kafka's.
Unless you set them, the timeouts of nodes [apply only after a fault](GO.md#timeouts).

White space around a value does not count. The tables include the configs that Kafka calls internal.

A duration of more than a hundred years counts as a hundred years, so you can write the largest integer to mean "never". The log
cleaner, and the checks of retention and of producer ids, run at most every 10 ms.

This page is written by ` + "`go test ./internal/protocol/configs -run TestDocument -update`" + `.
`)
	for _, s := range []struct {
		scope configs.Scope
		title string
		text  string
	}{
		{configs.Topic, "Topics", "Set them with `CreateTopics`, `IncrementalAlterConfigs` or `AlterConfigs`, or with `minikafka.TopicConfig`. By the time you get the response, all reachable leaders use the new value."},
		{configs.Broker, "Brokers", "Set them when the cluster starts, with `minikafka.Config` or `minikafka serve --set`. Those that are not marked read-only can also change while it runs, for one broker or for all. " +
			"Listeners are the exception: a change of their TLS, SASL or protocol is refused, and a valid change of `listeners` is only stored."},
		{configs.Group, "Groups", "Set them for one group with `IncrementalAlterConfigs` (resource type 32)."},
	} {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n", s.title, s.text)
		if len(withEffect(s.scope)) > 0 {
			b.WriteString("| config | default | what it does |\n| --- | --- | --- |\n")
		}
		var without []string
		for _, c := range all {
			switch {
			case c.Scope != s.scope:
			case !c.Effect:
				without = append(without, "`"+c.Name+"`")
			default:
				fmt.Fprintf(&b, "| `%s` | %s | %s |\n", c.Name, defaultOf(c), c.Doc+marks(c))
			}
		}
		fmt.Fprintf(&b, "\nWithout effect: %s.\n", strings.Join(without, ", "))
	}
	return b.String()
}

// defaultOf also shows minikafka's default, if it differs. A group inherits that of the broker.
func defaultOf(c *configs.Config) string {
	fast, differs := cluster.FastTimings().Configs[cmp.Or(c.Broker, c.Name)]
	switch {
	case differs:
		return "`" + fast + "` (Kafka: `" + *c.Default + "`)"
	case c.Default == nil:
		return "null"
	case *c.Default == "":
		return "empty"
	}
	return "`" + *c.Default + "`"
}

func marks(c *configs.Config) string {
	switch {
	case c.Scope != configs.Broker, c.Update == configs.ClusterWide:
		return ""
	case c.Update == configs.PerBroker:
		return " (one broker only)"
	}
	return " (read-only)"
}

// TestDocument compares docs/reference/CONFIGS.md with the catalogue.
func TestDocument(t *testing.T) {
	t.Parallel()
	golden.File{Path: documentPath}.Check(t, document(t))
}
