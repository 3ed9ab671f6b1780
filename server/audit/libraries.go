package audit

import (
	"cmp"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// library is what is known of a client library.
type library struct {
	// sign is in the name that it gives in ApiVersions, or else in its default client id.
	sign string
	// keepsTimestamps is set if its retries keep the timestamps of records.
	keepsTimestamps bool
	// resendsCalls is set if it repeats a whole call of send, with the parts that were acknowledged, and stops
	// waiting for a response without closing the connection.
	resendsCalls bool
	// rewindsSequences is set if it takes sequence numbers back when a part of a call fails.
	rewindsSequences bool
	// lacksIdempotence is set if it has no idempotent producer.
	lacksIdempotence bool
	// names are its own names for settings, where they differ from Kafka's.
	names map[remedy]string
}

var librdkafka = map[remedy]string{longRetries: "retries and message.timeout.ms"}

var libraries = map[string]library{
	"Java":               {sign: "apache-kafka-java", keepsTimestamps: true},
	"librdkafka":         {sign: "rdkafka", keepsTimestamps: true, names: librdkafka},
	"confluent-kafka":    {sign: "confluent-kafka-python", keepsTimestamps: true, names: librdkafka},
	"confluent-kafka-go": {sign: "confluent-kafka-go", keepsTimestamps: true, names: librdkafka},
	"franz-go": {sign: "kgo", keepsTimestamps: true, names: map[remedy]string{
		acksAll: "kgo.RequiredAcks(kgo.AllISRAcks())", idempotence: "no kgo.DisableIdempotentWrite()",
		oneInFlight: "kgo.MaxProduceRequestsInflightPerBroker(1), or with idempotence one ProduceSync at a time",
		longRetries: "kgo.RecordRetries and kgo.RecordDeliveryTimeout", flush: "Flush before Close",
		earliest: "kgo.ConsumeResetOffset(kgo.NewOffset().AtStart())",
	}},
	"sarama": {sign: "sarama", names: map[remedy]string{
		acksAll: "Producer.RequiredAcks = WaitForAll", idempotence: "Producer.Idempotent = true", oneInFlight: "Net.MaxOpenRequests = 1",
		longRetries: "Producer.Retry.Max and Producer.Retry.Backoff", flush: "Close", earliest: "Consumer.Offsets.Initial = OffsetOldest",
	}},
	"kafka-go": {sign: "segmentio/kafka-go", lacksIdempotence: true, names: map[remedy]string{
		acksAll:     "RequiredAcks: kafka.RequireAll",
		longRetries: "MaxAttempts and WriteBackoffMax", flush: "Close", earliest: "StartOffset: kafka.FirstOffset",
	}},
	"kafka-python": {sign: "kafka-python", keepsTimestamps: true, names: map[remedy]string{
		acksAll: `acks="all"`, idempotence: "enable_idempotence=True", oneInFlight: "max_in_flight_requests_per_connection=1",
		longRetries: "retries and delivery_timeout_ms", earliest: `auto_offset_reset="earliest"`,
	}},
	"aiokafka": {sign: "aiokafka", keepsTimestamps: true, names: map[remedy]string{
		acksAll: `acks="all"`, idempotence: "enable_idempotence=True", longRetries: "request_timeout_ms",
		flush: "await stop()", earliest: `auto_offset_reset="earliest"`,
	}},
	"kafkajs": {sign: "kafkajs", resendsCalls: true, rewindsSequences: true, names: map[remedy]string{
		acksAll: "acks: -1", idempotence: "idempotent: true", oneInFlight: "maxInFlightRequests: 1",
		longRetries: "retry: { retries, maxRetryTime }", flush: "await each send()", earliest: "fromBeginning: true",
	}},
	"platformatic": {sign: "platformatic", resendsCalls: true, names: map[remedy]string{
		acksAll: "acks: ProduceAcks.ALL", idempotence: "idempotent: true", oneInFlight: "await each send()",
		longRetries: "retries and retryDelay", flush: "await each send()", earliest: "fallbackMode: 'earliest'",
	}},
}

func (p *Producer) library() library { return libraries[p.Library] }

// recognise returns the library with the longest sign in a text, or "".
func recognise(text string) (found string) {
	for name, l := range libraries {
		if strings.Contains(text, l.sign) && len(l.sign) > len(libraries[found].sign) {
			found = name
		}
	}
	return found
}

// greeting is the library that a client has named, and when it last did.
type greeting struct {
	library string
	at      time.Time
}

// Greeted records how a client has introduced itself.
func (l *Ledger) Greeted(clientID string, q *kmsg.ApiVersionsRequest) {
	name := recognise(cmp.Or(q.ClientSoftwareName, clientID))
	// Two libraries give no name. Of those above, only they begin like this.
	if name == "" && q.Version == 2 {
		name = "kafkajs"
	}
	if name == "" && q.Version == 0 && clientID == "" {
		name = "kafka-go"
	}
	if name == "" {
		return
	}
	l.update(func(l *Ledger) {
		l.pruneClients()
		l.libraries[clientID] = greeting{name, l.now}
	})
}
