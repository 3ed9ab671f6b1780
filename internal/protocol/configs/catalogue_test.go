package configs_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/configs"
)

var _ election.ConfigRules = configs.Rules{}

// described is one line of a real broker's answer.
type described struct{ scope, name, rest string }

func readAnswer(t *testing.T) []described {
	t.Helper()
	text, err := os.ReadFile("testdata/kafka-4.4.0-describe.tsv")
	if err != nil {
		t.Fatal(err)
	}
	var all []described
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		f := strings.SplitN(strings.TrimRight(line, "\n"), "\t", 3)
		all = append(all, described{f[0], f[1], f[2]})
	}
	return all
}

func sourceName(s configs.Source) string {
	return map[configs.Source]string{
		configs.FromTopic: "DYNAMIC_TOPIC_CONFIG", configs.FromBroker: "DYNAMIC_BROKER_CONFIG",
		configs.FromCluster: "DYNAMIC_DEFAULT_BROKER_CONFIG", configs.FromStatic: "STATIC_BROKER_CONFIG",
		configs.FromDefault: "DEFAULT_CONFIG", configs.FromGroup: "GROUP_CONFIG",
	}[s]
}

func describe(e configs.Entry) string {
	value := "null"
	if e.Value != nil {
		value = *e.Value
	}
	flag := map[bool]string{true: "true", false: "false"}
	var synonyms []string
	for _, s := range e.Synonyms {
		synonyms = append(synonyms, s.Name+":"+sourceName(s.Source))
	}
	return strings.Join([]string{
		value, e.Type.String(), sourceName(e.Source),
		flag[e.ReadOnly], flag[e.Sensitive], strings.Join(synonyms, ","),
	}, "\t")
}

// TestDescribeAsKafkaDoes compares every config of a broker, a topic and a group with the
// answer of a real broker.
func TestDescribeAsKafkaDoes(t *testing.T) {
	t.Parallel()
	all := readAnswer(t)
	b := configs.BrokerValues{
		Cluster: map[string]string{"min.insync.replicas": "1"},
		Static:  map[string]string{},
	}
	for _, want := range all {
		if want.scope == "BROKER" && strings.Contains(want.rest, ":STATIC_BROKER_CONFIG") {
			b.Static[want.name] = strings.SplitN(want.rest, "\t", 2)[0]
		}
	}
	got := map[described]bool{}
	add := func(scope string, entries []configs.Entry) {
		for _, e := range entries {
			got[described{scope, e.Name, describe(e)}] = true
			if e.Doc == "" {
				t.Errorf("%s %s has no documentation", scope, e.Name)
			}
		}
	}
	add("BROKER", b.DescribeBroker())
	add("TOPIC", b.DescribeTopic(nil))
	add("GROUP_CONFIG", b.DescribeGroup(nil))
	for _, want := range all {
		if !got[want] {
			t.Errorf("missing: %s %s\t%s", want.scope, want.name, want.rest)
		}
		delete(got, want)
	}
	for extra := range got {
		t.Errorf("unknown to Kafka: %s %s\t%s", extra.scope, extra.name, extra.rest)
	}
	set := map[string]string{"internal.segment.bytes": "500"}
	for _, entries := range [][]configs.Entry{b.DescribeTopic(set), b.CreatedTopic(set)} {
		if !slices.ContainsFunc(entries, func(e configs.Entry) bool {
			return e.Name == "internal.segment.bytes" && *e.Value == "500" && e.Source == configs.FromTopic
		}) {
			t.Error("internal.segment.bytes is set and not described")
		}
	}
}

func TestEffectiveValues(t *testing.T) {
	t.Parallel()
	b := configs.BrokerValues{
		Own:     map[string]string{"message.max.bytes": "3"},
		Cluster: map[string]string{"message.max.bytes": "2", "log.retention.ms": "7"},
		Static:  map[string]string{"message.max.bytes": "1", "log.retention.hours": "2", "log.roll.hours": "2"},
	}
	topic := b.Topic(map[string]string{"max.message.bytes": "4"})
	for _, c := range []struct {
		what      string
		got, want any
	}{
		{"a topic's own config", topic.Int("max.message.bytes"), int64(4)},
		{"one broker's config before all brokers'", b.Topic(nil).Int("max.message.bytes"), int64(3)},
		{"a dynamic config before a static synonym", topic.Int("retention.ms"), int64(7)},
		{"hours in a topic's milliseconds", topic.Int("segment.ms"), int64(2 * 60 * 60 * 1000)},
		{"a static config hidden by a dynamic synonym", b.Int("log.retention.hours"), int64(168)},
		{"a default", topic.Int("retention.bytes"), int64(-1)},
	} {
		if c.got != c.want {
			t.Errorf("%s: %v, want %v", c.what, c.got, c.want)
		}
	}
}
