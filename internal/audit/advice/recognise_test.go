package advice_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/advice"
)

func TestLibraryIsRecognisedOrNotGuessed(t *testing.T) {
	t.Parallel()
	named := func(name string) []kmsg.Request {
		return []kmsg.Request{&kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: name}, &kmsg.MetadataRequest{Version: 12}}
	}
	versions := func(greeting, metadata, produce int16) []kmsg.Request {
		return []kmsg.Request{&kmsg.ApiVersionsRequest{Version: greeting}, &kmsg.MetadataRequest{Version: metadata}, &kmsg.ProduceRequest{Version: produce}}
	}
	for name, test := range map[string]struct {
		clientID string
		requests []kmsg.Request
		want     string
	}{
		"Confluent's client for JavaScript":     {"rdkafka", named("confluent-kafka-javascript"), "confluent-kafka-javascript"},
		"Confluent's client for .NET":           {"shop", named("confluent-kafka-dotnet"), "confluent-kafka-dotnet"},
		"Confluent's client for Python":         {"shop", named("confluent-kafka-python"), "confluent-kafka"},
		"librdkafka":                            {"shop", named("librdkafka"), "librdkafka"},
		"an unknown name":                       {"sarama", named("own-client"), ""},
		"old sarama":                            {"sarama", versions(0, 5, 3)[1:], "sarama"},
		"an id that contains a sign":            {"stockgoods", versions(0, 8, 7), ""},
		"aiokafka":                              {"aiokafka-producer-1", versions(0, 8, 7), "aiokafka"},
		"kafka-go":                              {"", versions(0, 8, 8), "kafka-go"},
		"kafkajs with an id of its own":         {"shop", versions(2, 6, 7), "kafkajs"},
		"Java 2.0":                              {"producer-1", versions(2, 6, 6), ""},
		"a client configured for Kafka 2.3":     {"shop", versions(2, 8, 7), ""},
		"a named client that falls back":        {"shop", append(named("kafka-python"), versions(2, 8, 7)...), "kafka-python"},
		"kafkajs with the id of an earlier one": {"shop", append(named("kgo"), versions(2, 6, 7)...), "kafkajs"},
		"another client with the id of kafkajs": {"shop", append(versions(2, 6, 7), versions(0, 8, 7)...), ""},
	} {
		var c advice.Client
		for _, q := range test.requests {
			c.See(test.clientID, q)
		}
		if c.Library != test.want {
			t.Errorf("%s is taken for %q, want %q", name, c.Library, test.want)
		}
	}
}
