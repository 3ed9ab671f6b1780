package advice_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/audit/advice"
)

// carelessness has the settings of a producer before its user follows the advice.
type carelessness struct {
	// unsafe settings lose records.
	unsafe []string
	// hasty ones are so short that they can fail a record without any fault.
	hasty []string
	// impatient ones are the other timeouts and limits of retries that a producer's requests are subject to. Each is shorter than an outage.
	impatient []string
}

var carelessLibrdkafka = carelessness{
	unsafe: []string{"acks=1", "request.required.acks=1", "enable.idempotence=false", "retries=0", "message.send.max.retries=0", "max.in.flight=10"},
	hasty:  []string{"message.timeout.ms=500", "delivery.timeout.ms=500"},
	impatient: []string{
		"request.timeout.ms=1000", "socket.timeout.ms=1000", "socket.connection.setup.timeout.ms=1000", "api.version.request.timeout.ms=1000",
		"connections.max.idle.ms=1000", "metadata.max.age.ms=1000", "topic.metadata.propagation.max.ms=1000", "transaction.timeout.ms=2000",
	},
}

var careless = map[string]carelessness{
	"confluent-kafka":    carelessLibrdkafka,
	"confluent-kafka-go": carelessLibrdkafka,
	"Java": {
		unsafe: []string{"acks=1", "enable.idempotence=false", "retries=0", "max.in.flight.requests.per.connection=10"},
		hasty:  []string{"request.timeout.ms=100", "delivery.timeout.ms=500", "max.block.ms=1"},
		impatient: []string{
			"socket.connection.setup.timeout.ms=1000", "socket.connection.setup.timeout.max.ms=1000", "connections.max.idle.ms=1000",
			"metadata.max.age.ms=1000", "metadata.max.idle.ms=5000", "transaction.timeout.ms=2000",
		},
	},
	"franz-go": {
		unsafe: []string{
			"kgo.RequiredAcks(kgo.LeaderAck())", "kgo.DisableIdempotentWrite()", "kgo.MaxProduceRequestsInflightPerBroker(5)", "kgo.RecordRetries(0)",
		},
		hasty: []string{"kgo.RecordDeliveryTimeout(time.Second)", "kgo.AllowIdempotentProduceCancellation()"},
		impatient: []string{
			"kgo.ProduceRequestTimeout(time.Second)", "kgo.RequestTimeoutOverhead(time.Second)", "kgo.DialTimeout(time.Second)",
			"kgo.ConnIdleTimeout(time.Second)", "kgo.RetryTimeout(time.Second)", "kgo.RequestRetries(0)", "kgo.UnknownTopicRetries(0)",
			"kgo.TransactionTimeout(2 * time.Second)",
		},
	},
	"sarama": {
		unsafe: []string{
			"config.Producer.RequiredAcks = sarama.NoResponse", "config.Producer.Retry.Max = 0", "config.Producer.Retry.Backoff = 0",
			"config.Metadata.Retry.Max = 0", "config.Net.MaxOpenRequests = 10", "config.Producer.Transaction.Retry.Max = 0",
		},
		impatient: []string{
			"config.Producer.Timeout = time.Second", "config.Net.DialTimeout = time.Second", "config.Net.ReadTimeout = time.Second",
			"config.Net.WriteTimeout = time.Second", "config.Metadata.Timeout = time.Second", "config.Metadata.Retry.Backoff = time.Millisecond",
			"config.Producer.Transaction.Retry.Backoff = time.Millisecond", "config.Producer.Transaction.Timeout = 2 * time.Second",
		},
	},
	"kafka-go": {
		unsafe: []string{"writer.RequiredAcks = kafka.RequireNone", "writer.MaxAttempts = 1", "writer.WriteBackoffMax = time.Millisecond"},
		impatient: []string{
			"writer.ReadTimeout = time.Second", "writer.WriteTimeout = time.Second", "writer.WriteBackoffMin = time.Millisecond",
			"transport.DialTimeout = time.Second", "transport.IdleTimeout = time.Second", "transport.MetadataTTL = time.Second",
		},
	},
	"kafka-python": {
		unsafe: []string{"acks=1", "retries=0", "max_in_flight_requests_per_connection=10"},
		hasty:  []string{"request_timeout_ms=100", "max_block_ms=1"},
		impatient: []string{
			"delivery_timeout_ms=1000", "bootstrap_timeout_ms=1000", "connections_max_idle_ms=1000", "metadata_max_age_ms=1000",
			"transaction_timeout_ms=2000",
		},
	},
	"aiokafka": {
		unsafe:    []string{"acks=1", "enable_idempotence=False"},
		hasty:     []string{"request_timeout_ms=500"},
		impatient: []string{"connections_max_idle_ms=1000", "metadata_max_age_ms=1000", "transaction_timeout_ms=2000"},
	},
	"kafkajs": {
		unsafe: []string{"send({ acks: 1 })", "producer({ retry: { retries: 0 } })"},
		hasty:  []string{"new Kafka({ retry: { retries: 0 } })"},
		impatient: []string{
			"new Kafka({ connectionTimeout: 500 })", "new Kafka({ requestTimeout: 1000, enforceRequestTimeout: true })", "send({ timeout: 1000 })",
			"producer({ metadataMaxAge: 1000 })", "producer({ transactionTimeout: 2000 })",
		},
	},
	"platformatic": {
		unsafe: []string{"send({ acks: 1 })", "new Producer({ retries: 0, retryDelay: 1 })"},
		impatient: []string{
			"new Producer({ timeout: 1000 })", "new Producer({ connectTimeout: 1000 })", "new Producer({ requestTimeout: 1000 })",
			"new Producer({ metadataMaxAge: 1000 })",
		},
	},
}

func (a advised) carelessSettings() []string { return careless[a.Name].unsafe }

// settingName finds the name of a setting, which in JavaScript follows a call.
var settingName = regexp.MustCompile(`^(?:.*?\(\{ |config\.)?([\w.]+)`)

func nameOf(setting string) string { return settingName.FindStringSubmatch(setting)[1] }

// safeSettings applies the safe config to the user's settings, as its comments say. In the adapters, later settings replace earlier ones.
func (a advised) safeSettings() []string {
	config := advice.Libraries[a.Name].Safe
	settings := slices.Concat(careless[a.Name].unsafe, careless[a.Name].hasty)
	if a.isImpatient {
		settings = append(settings, careless[a.Name].impatient...)
	}
	settings = slices.DeleteFunc(settings, func(setting string) bool { // So far, all are below their defaults.
		return slices.ContainsFunc(config.Floors, func(f advice.Floor) bool { return f.Name == nameOf(setting) })
	})
	settings = slices.DeleteFunc(append(settings, a.generous...), func(setting string) bool {
		return slices.Contains(slices.Concat(config.Remove, config.Aliases), nameOf(setting))
	})
	for _, line := range config.Lines {
		setting := strings.TrimSuffix(line.Code, ",")
		if line.Call != "" {
			setting = line.Call + "({ " + line.Code + " })"
		}
		hasHigher := slices.ContainsFunc(a.generous, func(own string) bool { return nameOf(own) == nameOf(setting) })
		if !line.IsMinimum || !hasHigher {
			settings = append(settings, setting)
		}
	}
	return settings
}

// generous has settings that are more patient than both the defaults and the safe config.
var generous = map[string][]string{
	"confluent-kafka":    {"message.timeout.ms=0", "transaction.timeout.ms=600000"},
	"confluent-kafka-go": {"delivery.timeout.ms=600000", "transaction.timeout.ms=600000"},
	"Java":               {"delivery.timeout.ms=900000", "request.timeout.ms=400000", "max.block.ms=600000", "transaction.timeout.ms=600000"},
	"franz-go":           {"kgo.TransactionTimeout(10 * time.Minute)"},
	"sarama": {
		"config.Producer.Retry.Max = 10000", "config.Producer.Retry.Backoff = time.Second", "config.Metadata.Retry.Max = 600",
		"config.Metadata.Timeout = 10 * time.Minute", "config.Net.ReadTimeout = time.Minute", "config.Producer.Transaction.Timeout = 10 * time.Minute",
	},
	"kafka-go":     {"writer.MaxAttempts = 1000", "writer.WriteBackoffMax = 2 * time.Second"},
	"kafka-python": {"delivery_timeout_ms=900000", "request_timeout_ms=60000", "max_block_ms=600000", "transaction_timeout_ms=600000"},
	"aiokafka":     {"request_timeout_ms=120000", "transaction_timeout_ms=600000"},
	"kafkajs":      {"new Kafka({ requestTimeout: 60000 })"},
	"platformatic": {"new Producer({ retries: 1000 })", "new Producer({ timeout: 120000 })"},
}

func TestAdviceKeepsGenerousValues(t *testing.T) {
	t.Parallel()
	for _, c := range libraries.All {
		effective := map[string]string{}
		for _, setting := range (advised{Client: c, generous: generous[c.Name]}).safeSettings() {
			effective[nameOf(setting)] = setting
		}
		for _, own := range generous[c.Name] {
			if got := effective[nameOf(own)]; got != own {
				t.Errorf("the safe config of %s turns %q into %q", c.Name, own, got)
			}
		}
	}
}
