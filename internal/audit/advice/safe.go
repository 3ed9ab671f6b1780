package advice

// This file has the safe config of each library. After a change, run "make advice", and write docs/LOSSES.md again with
// "go test ./docs -run TestReadme -update". The defects behind the duties are in docs/evidence/FOUND.md.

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
		"kgo.TransactionTimeout",
	},
	duties: "A record fails when its context ends, so give it one that outlasts a fault. " +
		"If a transaction fails, abort it, and repeat it only if the abort has succeeded.",
}

// safeSarama keeps the default of Net.ReadTimeout. If InitProducerID times out, sarama keeps that broken connection. Once that has
// happened with each broker, the start blocks until it has used all its retries.
var safeSarama = Config{
	Library:  "sarama",
	Since:    "1.60.1",
	Language: "go",
	Lines: []Line{
		{Code: "config.Producer.RequiredAcks = sarama.WaitForAll"},
		{Code: "config.Producer.Idempotent = true"},
		{Code: "config.Net.MaxOpenRequests = 1"},
		{Code: "config.Producer.Retry.Max = 3000"},
		{Code: "config.Producer.Transaction.Retry.Max = 3000"},
		{Code: "config.Metadata.Retry.Max = 60"},            // It looks for a leader only that often, and blocks meanwhile.
		{Code: "config.Metadata.Timeout = 2 * time.Minute"}, // Otherwise, each of those tries can wait 30 s for each broker.
	},
	Remove: []string{
		"Metadata.Retry.Backoff", "Net.ReadTimeout", "Producer.Retry.Backoff", "Producer.Transaction.Retry.Backoff", "Producer.Transaction.Timeout",
	},
	duties: "Wait for all results before Close, which fails the records that wait for a retry. " +
		"If the leader or the topic is missing, a send blocks for 15 s and then fails, so repeat it.",
}

// safeKafkaGo has assignments, which also fit a Writer from NewWriter. WriterConfig has other fields.
var safeKafkaGo = Config{
	Library:  "kafka-go",
	Since:    "0.4.42",
	Language: "go",
	Lines: []Line{
		{Code: "writer.RequiredAcks = kafka.RequireAll"},
		{Code: "writer.MaxAttempts = 300"},
		{Code: "writer.WriteBackoffMax = time.Second"},
	},
	duties: "No setting makes kafka-go retry while a partition has no leader, or after its context has ended, " +
		"so send a record again after an error, for a limited time. Give the writer the addresses of all brokers. " +
		"With Async, only Completion gets the error. kafka-go has no idempotent producer, so consumers must drop duplicates.",
}

var safeJava = Config{
	Library:  "kafka-clients",
	Since:    "2.1.1",
	Language: "properties",
	Lines: []Line{
		{Code: "acks=all"},
		{Code: "enable.idempotence=true"},
		{Code: "retries=2147483647"},
		{Code: "delivery.timeout.ms=300000"},
	},
	Remove: []string{"max.in.flight.requests.per.connection", "request.timeout.ms", "max.block.ms", "transaction.timeout.ms"},
	duties: "If commitTransaction times out, call it again, because the commit may have succeeded.",
}

const librdkafkaDuties = "Keep to one request in flight: with more, librdkafka can lose records when the leader changes."

// safeLibrdkafka sets no message.timeout.ms, because librdkafka refuses one above the timeout of a transaction.
var safeLibrdkafka = Config{
	Library:  "librdkafka",
	Since:    "2.0.2",
	Language: "properties",
	Lines: []Line{
		{Code: "acks=all"},
		{Code: "enable.idempotence=true"},
		{Code: "retries=2147483647"},
		{Code: "max.in.flight.requests.per.connection=1"},
	},
	Remove:  []string{"transaction.timeout.ms", "message.timeout.ms", "delivery.timeout.ms"},
	Aliases: []string{"request.required.acks", "message.send.max.retries", "max.in.flight"},
	duties:  librdkafkaDuties,
}

// safeDotnet is safeLibrdkafka with the properties of ProducerConfig.
var safeDotnet = Config{
	Library:  "Confluent.Kafka",
	Since:    safeLibrdkafka.Since,
	Language: "csharp",
	Lines: []Line{
		{Code: "Acks = Acks.All,"},
		{Code: "EnableIdempotence = true,"},
		{Code: "MessageSendMaxRetries = 2147483647,"},
		{Code: "MaxInFlight = 1,"},
	},
	Remove: []string{"TransactionTimeoutMs", "MessageTimeoutMs"},
	duties: librdkafkaDuties,
}

// safeKafkaPython keeps the default of connections_max_idle_ms, because kafka-python also closes a connection that waits for a
// response. If that is the response to InitProducerID, all sends fail.
var safeKafkaPython = Config{
	Library:  "kafka-python",
	Since:    "2.3.0",
	Language: "python",
	Lines: []Line{
		{Code: `acks="all",`},
		{Code: "retries=2147483647,"},
		{Code: "max_in_flight_requests_per_connection=1,"},
		{Code: "enable_idempotence=True,"},
		{Code: "delivery_timeout_ms=300000,"},
	},
	Remove: []string{"request_timeout_ms", "max_block_ms", "bootstrap_timeout_ms", "connections_max_idle_ms", "transaction_timeout_ms"},
	duties: "After a send has failed, create a new producer, because the old one can fail all later records. " +
		"A commit can report success although a send has failed, so wait for each send's result first. " +
		"A transaction can hang when its coordinator crashes, so give it a time limit. " + restartTransactions,
}

// safeAiokafka keeps the default of request_timeout_ms, which is also how long it waits on a silent connection.
var safeAiokafka = Config{
	Library:  "aiokafka",
	Since:    "0.13.0",
	Language: "python",
	Lines: []Line{
		{Code: `acks="all",`},
		{Code: "enable_idempotence=True,"},
	},
	Remove: []string{"request_timeout_ms", "transaction_timeout_ms"},
	duties: "aiokafka gives up after 40 s without a leader. " +
		"After a send has failed, create a new producer, because the old one can fail all later records.",
}

const oneSendAtATime = "Await each send() before the next one, and give it records of only one partition."

const restartTransactions = "If a transaction fails, repeat it with a new producer. " +
	"If its commit had begun, that can store its records twice."

// safeKafkajs needs no maxInFlightRequests, because since 2.0.0 an idempotent producer sends one request at a time to each broker.
var safeKafkajs = Config{
	Library:  "kafkajs",
	Since:    "2.0.0",
	Language: "js",
	Lines: []Line{
		{Code: "retry: { retries: 300, maxRetryTime: 1000 },", Call: "new Kafka"}, // These are for connecting and for metadata.
		{Code: "retry: { retries: 300 },", Call: "producer"},
		{Code: "idempotent: true,", Call: "producer"},
		{Code: "acks: -1,", Call: "send"},
	},
	Remove: []string{"requestTimeout"},
	duties: oneSendAtATime + " kafkajs keeps a connection that has gone silent, so create a new producer if a send takes too long. " +
		restartTransactions,
}

var safePlatformatic = Config{
	Library:  "@platformatic/kafka",
	Since:    "2.12.1",
	Language: "js",
	Lines: []Line{
		{Code: "idempotent: true,", Call: "new Producer"},
		{Code: "retries: 300,", Call: "new Producer"},
		{Code: "retryDelay: 1000,", Call: "new Producer"},
		{Code: "timeout: 60000,", Call: "new Producer"}, // This is also the timeout of a transaction, by default 5 s.
		{Code: "acks: ProduceAcks.ALL,", Call: "send"},
	},
	duties: oneSendAtATime,
}
