package advice

// This file has the safe config of each library. After a change, run "make safe-configs", and write docs/LOSSES.md again with
// "go test ./docs -run TestReadme -update". The defects behind the duties are in docs/evidence/FOUND.md.
//
// A config names the oldest release that is known to pass. It admits none that is shown to lose records or to hang with that
// config and its duties, unless no later release cures that. These earlier ones fail, and those in between are untested:
//
//   - sarama 1.49.0 and 1.60.0: a record never gets a result.
//   - sarama 1.60.1 and 1.61.0: acknowledged records are lost after a refusal.
//   - franz-go 1.21.6 and 1.22.3: if a commit loses its responses for long, the transaction is aborted, repeated and stored twice.
//   - aiokafka 0.8.0: a transaction hangs while a crashed broker stays down.
//   - kafka-python 2.2.0: transactions exceed their time limit of 30 s, even without a fault.
//   - kafka-python 3.0.11 and 3.0.12: the producer hangs after its delivery timeout has expired.
//   - @platformatic/kafka 2.7.0: the producer never leaves a dead leader.
//   - @platformatic/kafka 2.11.0: all sends fail on a connection that stays silent.

// safeFranzGo has no delivery timeout, because franz-go up to 1.22.4 counts that from the timestamp of the record. Later
// releases still need AlwaysRetryEOF: without it, 1.22.5 gives up if the coordinator crashes at the first InitProducerID.
var safeFranzGo = Config{
	Library:  "franz-go",
	Since:    "1.22.4",
	Language: "go",
	Lines: []Line{
		{Code: "kgo.RequiredAcks(kgo.AllISRAcks()),"},
		{Code: "kgo.AlwaysRetryEOF(),"},
	},
	Remove: []string{
		"kgo.DisableIdempotentWrite", "kgo.MaxProduceRequestsInflightPerBroker", "kgo.RecordRetries", "kgo.RecordDeliveryTimeout",
		"kgo.AllowIdempotentProduceCancellation",
	},
	Floors: []Floor{{"kgo.TransactionTimeout", "40s"}},
	duties: "A record that is not in flight fails when its context ends, so allow 30 s or more. " +
		"If the outcome of a commit is unknown, repeat the commit. " +
		"If a transaction fails, abort it, and repeat it only if the abort has succeeded.",
}

// safeSarama allows no short Net.ReadTimeout. If InitProducerID times out, sarama keeps that broken connection. Once that has
// happened with each broker, the start blocks until it has used all its retries.
var safeSarama = Config{
	Library:  "sarama",
	Since:    "1.61.1",
	move:     "Shopify/sarama has moved to IBM/sarama",
	Language: "go",
	Lines: []Line{
		{Code: "config.Producer.RequiredAcks = sarama.WaitForAll"},
		{Code: "config.Producer.Idempotent = true"},
		{Code: "config.Net.MaxOpenRequests = 1"},
		{Code: "config.Producer.Retry.Max = 3000", IsMinimum: true},
		{Code: "config.Producer.Transaction.Retry.Max = 3000", IsMinimum: true},
		{Code: "config.Metadata.Retry.Max = 60", IsMinimum: true},            // It looks for a leader only that often, and blocks meanwhile.
		{Code: "config.Metadata.Timeout = 2 * time.Minute", IsMinimum: true}, // Otherwise, each of those tries can wait 30 s for each broker.
	},
	Floors: []Floor{
		{"Metadata.Retry.Backoff", "250ms"},
		{"Net.ReadTimeout", "30s"},
		{"Producer.Retry.Backoff", "100ms"},
		{"Producer.Transaction.Retry.Backoff", "100ms"},
		{"Producer.Transaction.Timeout", "60s"},
	},
	duties: "A BackoffFunc must not be shorter either. " +
		"Wait for all results before Close, which fails the records that wait for a retry. " +
		"In a transaction, await each record in turn. " +
		"If the leader or the topic is missing, a send fails once Metadata.Retry.Max or Metadata.Timeout is used up. " +
		"A failed send may have been stored, so repeat it only if your consumers drop duplicates.",
}

// safeKafkaGo has assignments, which also fit a Writer from NewWriter. WriterConfig has other fields.
var safeKafkaGo = Config{
	Library:  "kafka-go",
	Since:    "0.4.42",
	Language: "go",
	Lines: []Line{
		{Code: "writer.RequiredAcks = kafka.RequireAll"},
		{Code: "writer.MaxAttempts = 300", IsMinimum: true},
		{Code: "writer.WriteBackoffMax = time.Second", IsMinimum: true},
	},
	duties: "No setting makes kafka-go retry while a partition has no leader, or after its context has ended, " +
		"so send a record again after an error, for 30 s or longer. Give the writer the addresses of all brokers. " +
		"With Async, only Completion gets the error. kafka-go has no idempotent producer, so consumers must drop duplicates.",
}

// javaTimeouts is for a user who keeps a long request.timeout.ms. The producer would refuse to start.
const javaTimeouts = "delivery.timeout.ms must exceed request.timeout.ms plus linger.ms."

// safeJava avoids the releases of KAFKA-19012. They reuse the buffer of a batch that expires while it is being sent.
var safeJava = Config{
	Library:  "kafka-clients",
	Since:    "2.1.1",
	avoid:    "2.8.0 to 3.9.1, 4.0.0, 4.0.1, 4.1.0 and 4.1.1, which can send records to a wrong topic",
	Language: "properties",
	Lines: []Line{
		{Code: "acks=all"},
		{Code: "enable.idempotence=true"},
		{Code: "retries=2147483647"},
		{Code: "delivery.timeout.ms=300000", IsMinimum: true},
	},
	Remove: []string{"max.in.flight.requests.per.connection"},
	Floors: []Floor{{"request.timeout.ms", "30000"}, {"max.block.ms", "60000"}, {"transaction.timeout.ms", "60000"}},
	duties: javaTimeouts + " If commitTransaction times out, call it again, because the commit may have succeeded.",
}

const librdkafkaDuties = "A message or delivery timeout of 0 means no limit, so keep it. " +
	"Keep to one request in flight: with more, librdkafka can lose records when the leader changes."

// safeLibrdkafka sets no message.timeout.ms, because librdkafka refuses one above the timeout of a transaction.
// The releases to avoid are those of librdkafka's pull request 4750. With this config, 2.3.0 and 2.4.0 fail with "Unable to
// reconstruct MessageSet" when a broker refuses a batch of 10,000 records.
var safeLibrdkafka = Config{
	Library:  "librdkafka",
	Since:    "2.0.2",
	avoid:    "2.2.0 to 2.4.0, which can fail fatally when they retry a large batch",
	Language: "properties",
	Lines: []Line{
		{Code: "acks=all"},
		{Code: "enable.idempotence=true"},
		{Code: "retries=2147483647"},
		{Code: "max.in.flight.requests.per.connection=1"},
	},
	Floors: []Floor{
		{"transaction.timeout.ms", "60000"},
		{"message.timeout.ms", "300000"},
		{"delivery.timeout.ms", "300000"},
		{"socket.timeout.ms", "60000"}, // With a short one, each try of a commit can expire while the client waits to reconnect.
	},
	Aliases: []string{"request.required.acks", "message.send.max.retries", "max.in.flight"},
	duties:  librdkafkaDuties,
}

// safeConfluentJavaScript is safeLibrdkafka with a number for acks, as the types for TypeScript demand.
func safeConfluentJavaScript() Config {
	config := safeLibrdkafka
	config.Lines = append([]Line{{Code: "acks=-1"}}, config.Lines[1:]...)
	return config
}

// safeDotnet is safeLibrdkafka with the properties of ProducerConfig.
var safeDotnet = Config{
	Library:  "Confluent.Kafka",
	Since:    safeLibrdkafka.Since,
	avoid:    safeLibrdkafka.avoid,
	Language: "csharp",
	Lines: []Line{
		{Code: "Acks = Acks.All,"},
		{Code: "EnableIdempotence = true,"},
		{Code: "MessageSendMaxRetries = 2147483647,"},
		{Code: "MaxInFlight = 1,"},
	},
	Floors: []Floor{{"TransactionTimeoutMs", "60000"}, {"MessageTimeoutMs", "300000"}, {"SocketTimeoutMs", "60000"}},
	duties: librdkafkaDuties,
}

// safeKafkaPython allows no short connections_max_idle_ms, because kafka-python also closes a connection that waits for a
// response. If that is the response to InitProducerID, all sends fail.
var safeKafkaPython = Config{
	Library:  "kafka-python",
	Since:    "3.0.13",
	Language: "python",
	Lines: []Line{
		{Code: `acks="all",`},
		{Code: "retries=2147483647,"},
		{Code: "max_in_flight_requests_per_connection=1,"},
		{Code: "enable_idempotence=True,"},
		{Code: "delivery_timeout_ms=300000,", IsMinimum: true},
	},
	Floors: []Floor{
		{"request_timeout_ms", "30000"},
		{"max_block_ms", "60000"},
		{"bootstrap_timeout_ms", "30000"},
		{"connections_max_idle_ms", "540000"},
		{"transaction_timeout_ms", "60000"},
	},
	duties: "After a send has failed, create a new producer, because the old one can fail all later records. " +
		resultsBeforeCommit +
		"A transaction can hang when its coordinator crashes, so give it a time limit. " + restartTransactions,
}

// safeAiokafka does not raise request_timeout_ms, which is also how long it waits on a silent connection.
var safeAiokafka = Config{
	Library:  "aiokafka",
	Since:    "0.13.0",
	Language: "python",
	Lines: []Line{
		{Code: `acks="all",`},
		{Code: "enable_idempotence=True,"},
	},
	Floors: []Floor{{"request_timeout_ms", "40000"}, {"transaction_timeout_ms", "60000"}},
	duties: "aiokafka gives up after request_timeout_ms without a leader. " + resultsBeforeCommit +
		"After a send has failed, create a new producer, because the old one can fail all later records.",
}

const resultsBeforeCommit = "A commit can report success although a send has failed, so wait for each send's result first. "

const oneSendAtATime = "Await each send() before the next one, and give it records of only one partition."

const restartTransactions = "If a transaction fails, repeat it with a new producer. " +
	"If its commit had begun, that can store its records twice."

// safeKafkajs needs no maxInFlightRequests, because since 2.0.0 an idempotent producer sends one request at a time to each broker.
var safeKafkajs = Config{
	Library:  "kafkajs",
	Since:    "2.0.0",
	Language: "js",
	Lines: []Line{
		{Code: "retry: { retries: 300, maxRetryTime: 1000 },", Call: "new Kafka", IsMinimum: true}, // These are for connecting and for metadata.
		{Code: "retry: { retries: 300 },", Call: "producer", IsMinimum: true},
		{Code: "idempotent: true,", Call: "producer"},
		{Code: "acks: -1,", Call: "send"},
	},
	Floors: []Floor{{"requestTimeout", "30000"}},
	duties: oneSendAtATime + " Give each record a key, or a retry can go to another partition and lose a record. " +
		"kafkajs keeps a connection that has gone silent, so create a new producer if a send takes too long. " +
		restartTransactions,
}

var safePlatformatic = Config{
	Library:  "@platformatic/kafka",
	Since:    "2.12.1",
	Language: "js",
	Lines: []Line{
		{Code: "idempotent: true,", Call: "new Producer"},
		{Code: "retries: 300,", Call: "new Producer", IsMinimum: true},
		{Code: "retryDelay: 1000,", Call: "new Producer", IsMinimum: true},
		{Code: "timeout: 60000,", Call: "new Producer", IsMinimum: true}, // This is also the timeout of a transaction, by default 5 s.
		{Code: "producerId: -1n,", Call: "new Producer"},
		{Code: "producerEpoch: -1,", Call: "new Producer"},
		{Code: "acks: ProduceAcks.ALL,", Call: "send"},
	},
	duties: oneSendAtATime + " After a transaction has failed, create a new producer. " +
		"Without the values of -1, a later producer with the same transactional id is fenced, or loses records.",
}
