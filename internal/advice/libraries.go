package advice

import (
	"strings"
	"time"
)

// Library is what is known of a client library.
type Library struct {
	// Signs are the words by which it is recognised, in the name that it gives in ApiVersions or in its default client id.
	Signs []string
	// KeepsTimestamps is set if its retries keep the timestamps of records.
	KeepsTimestamps bool
	// ResendsCalls is set if it repeats a whole call of send, with the parts that were acknowledged, and stops
	// waiting for a response without closing the connection.
	ResendsCalls bool
	// RewindsSequences is set if it takes sequence numbers back when a part of a call fails.
	RewindsSequences bool
	// DropsRetriesAtClose is set if closing its idempotent producer fails the records that wait for a retry.
	DropsRetriesAtClose bool
	// Lines are what a user writes for a setting, with all that the library requires beside it. There are none if
	// Kafka's words for the setting can be used as they are.
	Lines map[Setting][]string

	// instead replaces Kafka's words for a setting that the library does not have.
	instead map[Setting]string
	// limits say when a setting does not help.
	limits map[Setting]string
}

// Has reports whether the library has a setting. An unknown library is taken to have all.
func (l Library) Has(s Setting) bool { return l.instead[s] == "" }

// librdkafka returns the entry for librdkafka, or for a library that wraps it.
func librdkafka(signs ...string) Library {
	return Library{
		Signs: signs, KeepsTimestamps: true,
		Lines:   map[Setting][]string{Retries: {"retries=2147483647", "message.timeout.ms=300000"}},
		instead: map[Setting]string{SlowPolls: "a higher max.poll.interval.ms"},
	}
}

// RetriesOutlast is about the longest fault that the libraries' values for [Retries] outlast.
const RetriesOutlast = 5 * time.Minute

// HasRetryValues reports whether advice has the values of some library for [Retries].
func HasRetryValues(text string) bool {
	for _, l := range Libraries {
		if lines := l.Lines[Retries]; len(lines) > 0 && strings.Contains(text, strings.Join(lines, "; ")) {
			return true
		}
	}
	return false
}

// Libraries are the known libraries by their names.
var Libraries = map[string]Library{
	"Java": {
		Signs: []string{"apache-kafka-java"}, KeepsTimestamps: true,
		Lines: map[Setting][]string{Retries: {"retries=2147483647", "delivery.timeout.ms=300000"}},
	},
	"librdkafka":                 librdkafka("librdkafka", "rdkafka"),
	"confluent-kafka":            librdkafka("confluent-kafka-python"),
	"confluent-kafka-go":         librdkafka("confluent-kafka-go"),
	"confluent-kafka-javascript": librdkafka("confluent-kafka-javascript"),
	"confluent-kafka-dotnet":     librdkafka("confluent-kafka-dotnet"),
	"franz-go": {
		Signs: []string{"kgo"}, KeepsTimestamps: true,
		Lines: map[Setting][]string{
			AcksAll:       {"kgo.RequiredAcks(kgo.AllISRAcks())"},
			Idempotence:   {"no kgo.DisableIdempotentWrite()", "no kgo.MaxProduceRequestsInflightPerBroker(n)"},
			OneInFlight:   {"kgo.MaxProduceRequestsInflightPerBroker(1), or with idempotence one ProduceSync at a time"},
			Retries:       {"no kgo.RecordRetries(n)", "kgo.RecordDeliveryTimeout(5 * time.Minute)", "kgo.AlwaysRetryEOF()"},
			Flush:         {"Flush before Close"},
			Earliest:      {"kgo.ConsumeResetOffset(kgo.NewOffset().AtStart())"},
			ReadCommitted: {"kgo.FetchIsolationLevel(kgo.ReadCommitted())"},
		},
		instead: map[Setting]string{SlowPolls: "fewer records from PollRecords, or a higher kgo.RebalanceTimeout"},
	},
	"sarama": {
		Signs: []string{"sarama"}, DropsRetriesAtClose: true,
		Lines: map[Setting][]string{
			AcksAll:     {"Producer.RequiredAcks = sarama.WaitForAll"},
			Idempotence: {"Producer.Idempotent = true", "Net.MaxOpenRequests = 1"},
			OneInFlight: {"Net.MaxOpenRequests = 1"},
			// It looks for a leader only Metadata.Retry.Max times.
			Retries:       {"Producer.Retry.Max = 3000", "Producer.Retry.Backoff = 100 * time.Millisecond", "Metadata.Retry.Max = 1200"},
			Flush:         {"Close"},
			Earliest:      {"Consumer.Offsets.Initial = sarama.OffsetOldest"},
			ReadCommitted: {"Consumer.IsolationLevel = sarama.ReadCommitted"},
		},
		instead: map[Setting]string{SlowPolls: "a higher Consumer.Group.Rebalance.Timeout"},
		limits: map[Setting]string{
			Idempotence: "Close then fails the records that wait for a retry, so wait for the result of each record first",
			Retries:     "with idempotence, sarama pauses between retries only since 1.49.0",
		},
	},
	"kafka-go": {
		Signs: []string{"kafka-go"},
		Lines: map[Setting][]string{
			AcksAll:  {"RequiredAcks: kafka.RequireAll"},
			Retries:  {"MaxAttempts: 300", "WriteBackoffMax: time.Second"},
			Flush:    {"Close"},
			Earliest: {"StartOffset: kafka.FirstOffset"},
		},
		instead: map[Setting]string{
			Idempotence:   "an idempotent producer, which kafka-go does not have, or consumers that drop duplicates",
			ReadCommitted: "a reader of another library: kafka-go returns aborted records even with kafka.ReadCommitted",
			SlowPolls:     "a higher RebalanceTimeout",
		},
		limits: map[Setting]string{Retries: "kafka-go does not retry while a partition has no leader, so send such records again"},
	},
	"kafka-python": {
		Signs: []string{"kafka-python"}, KeepsTimestamps: true,
		Lines: map[Setting][]string{
			AcksAll:       {`acks="all"`},
			Idempotence:   {"enable_idempotence=True"},
			OneInFlight:   {"max_in_flight_requests_per_connection=1"},
			Retries:       {"retries=2147483647", "delivery_timeout_ms=300000"},
			Earliest:      {`auto_offset_reset="earliest"`},
			ReadCommitted: {`isolation_level="read_committed"`},
		},
	},
	"aiokafka": {
		Signs: []string{"aiokafka"}, KeepsTimestamps: true,
		Lines: map[Setting][]string{
			AcksAll:       {`acks="all"`},
			Idempotence:   {"enable_idempotence=True"},
			Retries:       {"request_timeout_ms=300000"}, // It retries for that long.
			Flush:         {"await stop()"},
			Earliest:      {`auto_offset_reset="earliest"`},
			ReadCommitted: {`isolation_level="read_committed"`},
		},
	},
	"kafkajs": {
		Signs: []string{"kafkajs"}, ResendsCalls: true, RewindsSequences: true,
		Lines: map[Setting][]string{
			AcksAll:     {"send({ acks: -1 })"},
			Idempotence: {"producer({ idempotent: true, maxInFlightRequests: 1 })"},
			OneInFlight: {"producer({ maxInFlightRequests: 1 })"},
			// The client's retries are for connecting and for metadata.
			Retries:       {"new Kafka({ retry: { retries: 300, maxRetryTime: 1000 } })", "producer({ retry: { retries: 300 } })"},
			Flush:         {"await each send()"},
			Earliest:      {"fromBeginning: true"},
			ReadCommitted: {"readUncommitted: false"},
		},
		instead: map[Setting]string{SlowPolls: "calls of heartbeat, or a higher sessionTimeout"},
	},
	"platformatic": {
		Signs: []string{"platformatic"}, ResendsCalls: true,
		Lines: map[Setting][]string{
			AcksAll:       {"acks: ProduceAcks.ALL"},
			Idempotence:   {"idempotent: true"},
			OneInFlight:   {"await each send()"},
			Retries:       {"retries: 300", "retryDelay: 1000"},
			Flush:         {"await each send()"},
			Earliest:      {"mode: 'committed'", "fallbackMode: 'earliest'"},
			ReadCommitted: {"isolationLevel: FetchIsolationLevels.READ_COMMITTED"},
		},
		instead: map[Setting]string{SlowPolls: "a higher rebalanceTimeout"},
	},
}
