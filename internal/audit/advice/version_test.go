package advice

import (
	"strings"
	"testing"
)

func TestIsNewEnough(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		library, clients string
		want             bool
	}{
		{"sarama", "sarama,sarama v1.61.1", true},
		{"sarama", "sarama v1.61.0", false},
		{"sarama", "sarama v1.9.9", false},
		{"sarama", "sarama v1.100.0", true},
		{"sarama", "sarama dev", false},
		{"sarama", "sarama v1.61.1,sarama v1.38.1", false},
		{"sarama", "shop 9.0.0", false},
		{"confluent-kafka", "confluent-kafka-python 2.16.2-rdkafka-1.9.2", false},
		{"confluent-kafka-javascript", "confluent-kafka-javascript 1.0.0-librdkafka-2.6.1", true},
		{"kafkajs", "kafkajs, ", false},
		{"", "shop 9.0.0", false},
	} {
		if got := IsNewEnough(c.library, strings.Split(c.clients, ",")); got != c.want {
			t.Errorf("got %v for %q among %q", got, c.library, c.clients)
		}
	}
}
