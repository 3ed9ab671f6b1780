package advice

// Library is what is known of a client library.
type Library struct {
	// Signs are the words by which it is recognised, in the name that it gives in ApiVersions or in its default client id.
	Signs []string
	// KeepsTimestamps is set if its retries keep the timestamps of records.
	KeepsTimestamps bool
	// ResendsCalls is set if it repeats a whole call of send, with the parts that were acknowledged, and stops
	// waiting for a response without closing the connection. No setting keeps its overlapping calls in order.
	ResendsCalls bool
	// RewindsSequences is set if it takes sequence numbers back when a part of a call fails.
	RewindsSequences bool
	// DropsRetriesAtClose is set if closing its idempotent producer fails the records that wait for a retry.
	DropsRetriesAtClose bool
	// Safe is the config that its producers should have.
	Safe Config

	// spellings ask for a setting by the library's own name, if Safe does not show that or Kafka's words would mislead.
	spellings map[Setting]string
	// instead says what to do in place of a setting that the library does not have.
	instead map[Setting]string
	// retries is a further sentence for [Retries], if the library's setting for them is not enough.
	retries string
}

// Has reports whether the library has a setting. An unknown library is taken to have all.
func (l Library) Has(s Setting) bool { return l.instead[s] == "" }

// librdkafka returns the entry for librdkafka, or for a library that wraps it.
func librdkafka(safe Config, signs ...string) Library {
	return Library{
		Signs: signs, KeepsTimestamps: true, Safe: safe,
		instead: map[Setting]string{SlowPolls: "Raise max.poll.interval.ms."},
	}
}

// Libraries are the known libraries by their names.
var Libraries = map[string]Library{
	"Java":                       {Signs: []string{"apache-kafka-java"}, KeepsTimestamps: true, Safe: safeJava},
	"librdkafka":                 librdkafka(safeLibrdkafka, "librdkafka", "rdkafka"),
	"confluent-kafka":            librdkafka(safeLibrdkafka, "confluent-kafka-python"),
	"confluent-kafka-go":         librdkafka(safeLibrdkafka, "confluent-kafka-go"),
	"confluent-kafka-javascript": librdkafka(safeLibrdkafka, "confluent-kafka-javascript"),
	"confluent-kafka-dotnet":     librdkafka(safeDotnet, "confluent-kafka-dotnet"),
	"franz-go": {
		Signs: []string{"kgo"}, KeepsTimestamps: true, Safe: safeFranzGo,
		spellings: map[Setting]string{
			OneInFlight:   "Call ProduceSync for one record at a time.",
			Flush:         "Call Flush before Close.",
			Earliest:      "Use kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), and remove kgo.ConsumeStartOffset.",
			ReadCommitted: "Use kgo.FetchIsolationLevel(kgo.ReadCommitted()).",
		},
		instead: map[Setting]string{SlowPolls: "Ask PollRecords for fewer records, or raise kgo.RebalanceTimeout."},
	},
	"sarama": {
		Signs: []string{"sarama"}, DropsRetriesAtClose: true, Safe: safeSarama,
		spellings: map[Setting]string{
			OneInFlight:   "Set Net.MaxOpenRequests = 1.",
			Flush:         "Wait for all results before you call Close.",
			Earliest:      "Set Consumer.Offsets.Initial = sarama.OffsetOldest.",
			ReadCommitted: "Set Consumer.IsolationLevel = sarama.ReadCommitted.",
		},
		instead: map[Setting]string{SlowPolls: "Raise Consumer.Group.Rebalance.Timeout."},
	},
	"kafka-go": {
		Signs: []string{"kafka-go"}, Safe: safeKafkaGo,
		retries: "Retry in your own code too, because MaxAttempts does not apply while a partition has no leader.",
		spellings: map[Setting]string{
			Flush:    "Close the writer before you exit.",
			Earliest: "Set StartOffset to kafka.FirstOffset.",
		},
		instead: map[Setting]string{
			Idempotence:   "Make your consumers drop duplicates, because kafka-go has no idempotent producer.",
			ReadCommitted: "Read with another library, because kafka-go returns aborted records even with kafka.ReadCommitted.",
			SlowPolls:     "Raise RebalanceTimeout.",
		},
	},
	"kafka-python": {
		Signs: []string{"kafka-python"}, KeepsTimestamps: true, Safe: safeKafkaPython,
		spellings: map[Setting]string{
			OneInFlight:   "Set max_in_flight_requests_per_connection=1.",
			Earliest:      `Set auto_offset_reset="earliest".`,
			ReadCommitted: `Set isolation_level="read_committed".`,
		},
	},
	"aiokafka": {
		Signs: []string{"aiokafka"}, KeepsTimestamps: true, Safe: safeAiokafka,
		retries: "Set enable_idempotence=True, because aiokafka otherwise gives up after request_timeout_ms.",
		spellings: map[Setting]string{
			Flush:         "Await stop() before you exit.",
			Earliest:      `Set auto_offset_reset="earliest".`,
			ReadCommitted: `Set isolation_level="read_committed".`,
		},
	},
	"kafkajs": {
		Signs: []string{"kafkajs"}, ResendsCalls: true, RewindsSequences: true, Safe: safeKafkajs,
		spellings: map[Setting]string{
			Flush:         "Await each send() before you disconnect or exit.",
			Earliest:      "Subscribe with fromBeginning: true.",
			ReadCommitted: "Set readUncommitted: false.",
		},
		instead: map[Setting]string{SlowPolls: "Call heartbeat during the work, or raise sessionTimeout."},
	},
	"platformatic": {
		Signs: []string{"platformatic"}, ResendsCalls: true, Safe: safePlatformatic,
		spellings: map[Setting]string{
			Flush:         "Await each send() before you disconnect or exit.",
			Earliest:      "Consume with mode: 'committed', fallbackMode: 'earliest'.",
			ReadCommitted: "Set isolationLevel: FetchIsolationLevels.READ_COMMITTED.",
		},
		instead: map[Setting]string{SlowPolls: "Raise rebalanceTimeout."},
	},
}
