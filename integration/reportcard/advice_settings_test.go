package reportcard_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/internal/advice"
)

// carelessness has the settings of a producer before its user follows the advice.
type carelessness struct {
	// unsafe settings lose records.
	unsafe []string
	// hasty ones are so short that they can fail a record without any fault.
	hasty []string
}

var carelessLibrdkafka = carelessness{
	unsafe: []string{"acks=1", "request.required.acks=1", "enable.idempotence=false", "retries=0", "message.send.max.retries=0", "max.in.flight=10"},
	hasty:  []string{"message.timeout.ms=500", "delivery.timeout.ms=500"},
}

var careless = map[string]carelessness{
	"confluent-kafka":    carelessLibrdkafka,
	"confluent-kafka-go": carelessLibrdkafka,
	"Java": {
		unsafe: []string{"acks=1", "enable.idempotence=false", "retries=0", "max.in.flight.requests.per.connection=10"},
		hasty:  []string{"request.timeout.ms=100", "delivery.timeout.ms=500", "max.block.ms=1"},
	},
	"franz-go": {
		unsafe: []string{
			"kgo.RequiredAcks(kgo.LeaderAck())", "kgo.DisableIdempotentWrite()", "kgo.MaxProduceRequestsInflightPerBroker(5)", "kgo.RecordRetries(0)",
		},
		hasty: []string{"kgo.RecordDeliveryTimeout(time.Second)"},
	},
	"sarama": {unsafe: []string{
		"config.Producer.RequiredAcks = sarama.NoResponse", "config.Producer.Retry.Max = 0", "config.Producer.Retry.Backoff = 0",
		"config.Metadata.Retry.Max = 0", "config.Net.MaxOpenRequests = 10",
	}},
	"kafka-go": {unsafe: []string{"writer.RequiredAcks = kafka.RequireNone", "writer.MaxAttempts = 1", "writer.WriteBackoffMax = time.Millisecond"}},
	"kafka-python": {
		unsafe: []string{"acks=1", "retries=0", "max_in_flight_requests_per_connection=10"},
		hasty:  []string{"request_timeout_ms=100", "max_block_ms=1"},
	},
	"aiokafka": {unsafe: []string{"acks=1", "enable_idempotence=False"}, hasty: []string{"request_timeout_ms=500"}},
	"kafkajs": {
		unsafe: []string{"send({ acks: 1 })", "producer({ retry: { retries: 0 } })"},
		hasty:  []string{"new Kafka({ retry: { retries: 0 } })"},
	},
	"platformatic": {unsafe: []string{"send({ acks: 1 })", "new Producer({ retries: 0, retryDelay: 1 })"}},
}

func (a advised) carelessSettings() []string { return careless[a.name].unsafe }

var settingName = regexp.MustCompile(`^[\w.]+`)

// safeSettings applies the safe config to all careless settings. In the adapters, later settings replace earlier ones.
func (a advised) safeSettings() []string {
	config := advice.Libraries[a.name].Safe
	isRemoved := func(setting string) bool { return slices.Contains(config.Remove, settingName.FindString(setting)) }
	settings := slices.DeleteFunc(slices.Concat(careless[a.name].unsafe, careless[a.name].hasty), isRemoved)
	for _, line := range config.Lines {
		switch {
		case a.old && line.Since != "":
		case line.Call != "":
			settings = append(settings, line.Call+"({ "+line.Code+" })")
		default:
			settings = append(settings, strings.TrimSuffix(line.Code, ","))
		}
	}
	return settings
}

// oldReleases install releases that many still use, and that lack some settings of their safe config.
var oldReleases = map[string]func(t *testing.T) program{"franz-go": oldFranzGo, "kafka-python": oldKafkaPython}

// oldFranzGo builds the adapter with the release that minikafka's own go.mod requires.
func oldFranzGo(t *testing.T) program {
	const module = "github.com/twmb/franz-go"
	version := install.Output(t, "go", "list", "-C", "../..", "-m", "-f", "{{.Version}}", module)
	dir := t.TempDir()
	modfile := "-modfile=" + filepath.Join(dir, "go.mod")
	binary := filepath.Join(dir, "golang")
	install.Output(t, "cp", "programs/golang/go.mod", "programs/golang/go.sum", dir)
	install.Output(t, "go", "mod", "edit", "-C", "programs/golang", modfile, "-replace="+module+"="+module+"@"+version)
	install.Output(t, "go", "build", "-C", "programs/golang", modfile, "-mod=mod", "-tags=oldfranz", "-o", binary, ".")
	return program{version: strings.TrimPrefix(version, "v"), command: []string{binary, "franz-go"}}
}

// oldKafkaPython installs the only release from 2020 to early 2025. It needs Python 3.11 or earlier.
func oldKafkaPython(t *testing.T) program {
	env := install.Requirements(t, filepath.Join("programs", "old_kafka_python.txt"))
	return script(t, env, filepath.Join("programs", "kafka_python.py"), "python3", "-c", "import kafka; print(kafka.__version__)")
}
