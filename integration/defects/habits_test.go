package defects_test

import "slices"

// These settings retry for long enough, so that a finding is the library's fault.
var (
	patientSarama = []string{
		"config.Producer.RequiredAcks = sarama.WaitForAll", "config.Net.MaxOpenRequests = 1",
		"config.Producer.Retry.Max = 3000", "config.Metadata.Retry.Max = 60",
	}
	idempotentSarama = append(slices.Clip(patientSarama), "config.Producer.Idempotent = true")
	patientKafkajs   = []string{"new Kafka({ retry: { retries: 300, maxRetryTime: 1000 } })", "producer({ idempotent: true, retry: { retries: 300 } })"}
)

// expiringKafkaPython gives its records up in the long outage.
var expiringKafkaPython = []string{"enable_idempotence=True", "max_in_flight_requests_per_connection=1", "delivery_timeout_ms=31000"}

// habits have a row for each defect of a producer in FOUND.md. A comment says why the producer test does not show a defect.
var habits = []habit{
	{library: "sarama", name: "idempotent", settings: idempotentSarama, defects: []defect{
		// A close during an accident may fail its records.
		{title: "sarama gives up records when it is closed", kind: "undelivered"},
		// The records only arrive later.
		{title: "sarama never leaves the old leader", kind: "hung"},
	}},
	{library: "sarama", name: "overlapping", release: "1.47.0", settings: patientSarama, defects: []defect{
		{title: "sarama stores a refused record after later ones", kind: "reordered", shownBy: "overlapping/too-few-replicas"},
	}},
	{library: "sarama", name: "overlapping", release: "1.60.0", settings: patientSarama, defects: []defect{
		// The next broker must also refuse the record once.
		{title: "sarama does the same after a lost connection", kind: "reordered", mayShow: true},
		{title: "sarama never sends a record", kind: "hung", shownBy: "overlapping"},
	}},
	{library: "sarama", name: "idempotent", release: "1.61.0", settings: idempotentSarama, defects: []defect{
		{title: "sarama counts records as delivered that are not stored", kind: "lost", words: "sequence numbers", shownBy: "steady-refusal/write-refused"},
	}},
	{library: "sarama", name: "transactions", adapter: "sarama", defects: []defect{
		{title: "sarama hangs in a transaction after a refused record", kind: "hung", shownBy: "large-calls/write-refused"},
	}},
	{
		library: "kafka-go", name: "retries", settings: []string{"writer.RequiredAcks = kafka.RequireAll", "writer.MaxAttempts = 300"},
		defects: []defect{{title: "kafka-go gives up when a partition has no leader", kind: "undelivered", words: "has no leader", shownBy: "single/no-leader"}},
	},
	{library: "confluent-kafka", name: "idempotent", settings: []string{"enable.idempotence=true"}, defects: []defect{
		// The new leader must hear late of its election, just at the first records.
		{title: "librdkafka counts records as delivered that it never sends again", kind: "lost", mayShow: true},
		// It needs two faults at once.
		{title: "librdkafka stores a record twice", kind: "duplicated", mayShow: true},
		// No run deletes the topic.
		{title: "librdkafka misses that its topic was created again", kind: "hung"},
	}},
	{library: "kafka-python", name: "idempotent", settings: []string{"enable_idempotence=True"}, defects: []defect{
		{title: "kafka-python refuses to recover", kind: "unrecovered", shownBy: "after-refusal/write-refused@2"},
	}},
	{library: "kafka-python", name: "expiry", release: "3.0.11", settings: expiringKafkaPython, defects: []defect{
		{title: "kafka-python never ends its flush", kind: "hung", shownBy: "steady-outage"},
	}},
	{library: "kafka-python", name: "expiry", release: "3.0.12", settings: expiringKafkaPython, defects: []defect{
		{title: "kafka-python never sends again", kind: "hung", shownBy: "steady-outage"},
	}},
	{library: "kafka-python", name: "transactions", adapter: "kafka_python.py", defects: []defect{
		{title: "kafka-python forgets to commit", kind: "hung", words: "forgets to commit", shownBy: "single"},
		// No outage outlasts the timeout of a transaction. A commit also hides other failed sends, which the test does show.
		{title: "kafka-python reports the commit of a transaction that has timed out", kind: "lost", mayShow: true},
	}},
	{library: "aiokafka", name: "idempotent", settings: []string{"enable_idempotence=True"}, defects: []defect{
		{title: "aiokafka refuses to recover", kind: "unrecovered", shownBy: "after-refusal/write-refused@2"},
	}},
	{library: "aiokafka", name: "transactions", adapter: "aio.py", defects: []defect{
		{title: "aiokafka commits half a transaction", kind: "lost", shownBy: "several/write-refused"},
	}},
	{library: "kafkajs", name: "idempotent", settings: patientKafkajs, defects: []defect{
		// Each pause and each silence ends, and the producer then continues.
		{title: "kafkajs stays with a leader that hangs", kind: "hung"},
		{title: "kafkajs keeps a connection that has gone silent", kind: "hung"},
	}},
	{library: "kafkajs", name: "without-keys", settings: patientKafkajs, withoutKeys: true, defects: []defect{
		{title: "kafkajs loses a record without a key", kind: "lost", shownBy: "several/crash-before-answer"},
	}},
	{library: "kafkajs", name: "batches", adapter: "kafkajs.js", defects: []defect{
		{title: "kafkajs counts records as delivered that it never sends again", kind: "lost", shownBy: "steady"},
		// One partition must get another leader while a second one still refuses.
		{title: "kafkajs stores a record twice", kind: "duplicated", mayShow: true},
	}},
	{library: "kafkajs", name: "overlapping-batches", adapter: "kafkajs.js", defects: []defect{
		{title: "kafkajs counts records as delivered that are not stored", kind: "lost", words: "sequence numbers", shownBy: "steady"},
	}},
	{library: "kafkajs", name: "transactions", adapter: "kafkajs.js", defects: []defect{
		{title: "kafkajs never starts a transaction again", kind: "undelivered", words: "Cannot continue", shownBy: "commits"},
	}},
	{
		library: "platformatic", name: "idempotent", release: "1.35.0",
		settings: []string{"new Producer({ idempotent: true, retries: 300, retryDelay: 1000 })"},
		// No run cuts the power.
		defects: []defect{{title: "@platformatic/kafka refuses to recover", kind: "unrecovered"}},
	},
	{library: "platformatic", name: "batches", release: "2.15.0", adapter: "platformatic.js", defects: []defect{
		{title: "@platformatic/kafka never finds a new leader", kind: "hung", shownBy: "steady"},
	}},
	{library: "platformatic", name: "overlapping", release: "2.15.0", adapter: "platformatic.js", defects: []defect{
		{title: "@platformatic/kafka counts records as delivered that are not stored", kind: "lost", words: "sequence numbers", shownBy: "steady"},
		{title: "@platformatic/kafka stores a refused record after later ones", kind: "reordered", shownBy: "steady"},
	}},
	{library: "platformatic", name: "overlapping-batches", release: "2.15.0", adapter: "platformatic.js", defects: []defect{
		{title: "@platformatic/kafka stores a record twice", kind: "duplicated", shownBy: "steady"},
	}},
	{library: "platformatic", name: "transactions", adapter: "platformatic.js", defects: []defect{
		{title: "@platformatic/kafka fails all later transactions", kind: "unrecovered", shownBy: "after-refusal/write-refused@2"},
	}},
	{library: "platformatic", name: "new-producers", adapter: "platformatic.js", defects: []defect{
		{title: "@platformatic/kafka loses the transactions of a later producer", kind: "lost", words: "sequence numbers", shownBy: "steady-refusal"},
	}},
}

// withoutAProgram are the defects that no ordinary program meets in the producer test.
var withoutAProgram = []defect{
	// It is a rare race inside the client.
	{title: "franz-go reports a commit that it has not made"},
	// No call of the test has enough records, so the program must itself collect those of many calls.
	{title: "kafkajs stalls in a large send"},
	// These need a consumer, and the test has no records to read.
	{title: "librdkafka never sends the offsets of a transaction"},
	{title: "@platformatic/kafka forgets offsets"},
}
