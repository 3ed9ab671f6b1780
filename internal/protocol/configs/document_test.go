package configs_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/internal/testkit/golden"
	"github.com/minikafka/minikafka/server/cluster"
)

const documentPath = "../../../docs/reference/CONFIGS.md"

const introduction = `# Configs

minikafka knows every config of Apache Kafka 4.4.0, including those that Kafka calls internal.
[The catalogue](../../internal/protocol/configs/catalogue.tsv) has Kafka's default and a description of each. DescribeConfigs has the descriptions too.
This page says which configs have an effect. The others are only validated, stored and shown, except that the start
[refuses a config about security](SECURITY.md#configs-that-are-refused) that would have no effect.
Ids, racks, addresses and directories are set by options such as ` + "`minikafka.Racks`" + `.

White space around a value does not count. A duration of more than a hundred years counts as a hundred years, so you can write the largest
integer to mean "never". The log cleaner, and the checks of retention and of producer ids, run at most every 10 ms.

<!-- This page is written by go test ./internal/protocol/configs -run TestDocument -update. -->

## Defaults that differ

These defaults are not Kafka's, so that tests are fast. ` + "`KafkaTimings` and `--timings kafka`" + ` choose Kafka's.
Unless you set them, the timeouts of nodes [apply only after a fault](GO.md#timeouts). A group inherits the defaults of the broker.

| config | default | Kafka's default |
| --- | --- | --- |
`

// unlikeKafka are the configs whose description says something that Kafka's documentation does not.
var unlikeKafka = []string{
	"compression.lz4.level", "compression.zstd.level", "config.providers", "flush.messages", "flush.ms", "log.retention.check.interval.ms",
	"max.compaction.lag.ms", "queued.max.request.bytes", "replica.selector.class", "sasl.jaas.config", "segment.bytes", "segment.ms",
}

// document returns docs/reference/CONFIGS.md as the catalogue has it.
func document(t *testing.T) string {
	t.Helper()
	all := wholeCatalogue(t)
	slices.SortFunc(all, func(a, b *configs.Config) int { return strings.Compare(a.Name, b.Name) })
	var b strings.Builder
	b.WriteString(introduction)
	for _, c := range all {
		if fast, differs := cluster.FastTimings().Configs[c.Name]; differs {
			fmt.Fprintf(&b, "| `%s` | `%s` | `%s` |\n", c.Name, fast, *c.Default)
		}
	}
	fmt.Fprintf(&b, "\n## Details\n\nThe catalogue says more than Kafka's documentation about these configs: `%s`.\n", strings.Join(unlikeKafka, "`, `"))
	for _, s := range []struct {
		scope configs.Scope
		title string
		text  string
	}{
		{configs.Topic, "Topics", "Set them with `CreateTopics`, `IncrementalAlterConfigs` or `AlterConfigs`, or with `minikafka.TopicConfig`. By the time you get the response, all reachable leaders use the new value."},
		{configs.Broker, "Brokers", "Set them when the cluster starts, with `minikafka.Config` or `minikafka serve --set`. Some can also change while it runs. " +
			"For listeners, a change of their TLS, SASL or protocol is refused, and a valid change of `listeners` is only stored."},
		{configs.Group, "Groups", "Set them for one group with `IncrementalAlterConfigs` (resource type 32)."},
	} {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n", s.title, s.text)
		names := map[string][]string{}
		for _, c := range all {
			if c.Scope == s.scope && c.Effect {
				names[labelOf(c)] = append(names[labelOf(c)], "`"+c.Name+"`")
			}
		}
		for _, label := range slices.Sorted(maps.Keys(names)) {
			fmt.Fprintf(&b, "\n**%s:** %s.\n", label, strings.Join(names[label], ", "))
		}
	}
	return b.String()
}

// labelOf returns the label of the list that a config with an effect belongs to.
func labelOf(c *configs.Config) string {
	switch {
	case c.Scope != configs.Broker:
		return "With effect"
	case c.Update == configs.ClusterWide:
		return "With effect, and changeable for one broker or for all"
	case c.Update == configs.PerBroker:
		return "With effect, and changeable for one broker only"
	}
	return "With effect, and read-only"
}

// TestDocument compares docs/reference/CONFIGS.md with the catalogue.
func TestDocument(t *testing.T) {
	t.Parallel()
	golden.File{Path: documentPath}.Check(t, document(t))
}
