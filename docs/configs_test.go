package docs_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/audit/advice"
)

const saramaIntroduction = "Begin with `config := sarama.NewConfig()`, and set no `Version` below 0.11. " +
	"A `SyncProducer` also needs\n`config.Producer.Return.Successes = true`."

// safeConfigs returns the end of docs/LOSSES.md.
func safeConfigs(t *testing.T) string {
	t.Helper()
	of := func(library string) advice.Config { return advice.Libraries[library].Safe }
	var page strings.Builder
	for _, section := range []struct {
		title, where string
		config       advice.Config
	}{
		{"franz-go", "Pass these options to `kgo.NewClient`.", of("franz-go")},
		{"sarama", saramaIntroduction, of("sarama")},
		{"kafka-go", "Set these fields of the `kafka.Writer` before its first write.", of("kafka-go")},
		{"Java", "These are properties of `KafkaProducer`. In Spring Boot, prefix each with `spring.kafka.producer.properties.`.", of("Java")},
		{"librdkafka", "Confluent's clients for Go, Python and JavaScript take the same names. TypeScript needs `acks: -1`.", of("librdkafka")},
		{".NET", "These are properties of Confluent's `ProducerConfig`.", of("confluent-kafka-dotnet")},
		{"kafka-python", "Pass these arguments to `KafkaProducer`.", of("kafka-python")},
		{"aiokafka", "Pass these arguments to `AIOKafkaProducer`.", of("aiokafka")},
		{"kafkajs", "Each comment names the call that takes the option.", of("kafkajs")},
		{"@platformatic/kafka", "Each comment names the call that takes the option.", of("platformatic")},
	} {
		fmt.Fprintf(&page, "### %s\n\n%s\n\n```%s\n%v\n```\n\n", section.title, section.where, section.config.Language, section.config)
	}
	for library := range advice.Libraries {
		config := strings.Replace(of(library).String(), "acks=-1", "acks=all", 1) // The introduction names that difference.
		if !strings.Contains(page.String(), config) {
			t.Errorf("docs/LOSSES.md has no section for %s", library)
		}
	}
	return page.String()
}
