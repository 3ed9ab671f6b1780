//go:build unix

package explore_test

import (
	"testing"

	"github.com/minikafka/minikafka/integration/install"
)

// service is a program of the folder frameworks, written as the framework's tutorial teaches, or with its safest settings.
type service struct {
	name string
	// packages are the framework and its client, as their lists of dependencies name them.
	packages string
	// command builds it, and returns its command line and environment.
	command func(t testing.TB) (args, env []string)
	// options are all that it needs.
	options []string
	// truth has a pattern for each mistake that the first ten runs must show. It matches the name and the verdict of a run.
	// A correct program has none.
	truth []string
	// atLeastOnce is set if no run may lose or skip a record, in spite of those mistakes.
	atLeastOnce bool
	// onlyAt is an accident, if the service has no finding at any other.
	onlyAt string
	// mayMeet is a known hang of its client, which depends on timing.
	mayMeet string
	// busyAlone is set if it sends and reads records of its own, so that explore cannot see that it lacks input.
	busyAlone bool
	// slow is set if it may need more than a minute for a run without faults.
	slow bool
	// remark is the last column of docs/evidence/FRAMEWORKS.md.
	remark string
	sample bool
}

var (
	drive  = []string{"--drive=curl -sSf -X POST 127.0.0.1:$MINIKAFKA_PORT/orders/$MINIKAFKA_CALL"}
	orders = []string{"--input=orders=a,b,c"}
	keyed  = []string{"--input=orders=@orders.jsonl"}
	words  = []string{"--input=words=a,b,a,c,a,b"}
	rows   = []string{"--input=orders=a,b,c", "--results=psql -XAtc 'select item from bills'"}
	lines  = []string{"--input=orders=a,b,c", "--results=cat $MINIKAFKA_RUN_DIR/bills"}

	camel   = []string{"org.apache.camel:camel-main:4.22.3", "org.apache.camel:camel-kafka:4.22.3"}
	connect = []string{"org.apache.kafka:connect-runtime:4.4.0", "org.apache.kafka:connect-file:4.4.0"}
	mirror  = []string{"org.apache.kafka:connect-runtime:4.4.0", "org.apache.kafka:connect-mirror:4.4.0"}
	spark   = []string{"org.apache.spark:spark-sql_2.13:4.3.0", "org.apache.spark:spark-sql-kafka-0-10_2.13:4.3.0"}
	spring  = []string{"org.springframework.boot:spring-boot-starter-web:4.2.1", "org.springframework.boot:spring-boot-starter-kafka:4.2.1"}
	streams = []string{"org.apache.kafka:kafka-streams:4.4.0"}

	springTransactions = []string{
		"--spring.kafka.consumer.auto-offset-reset=earliest",
		"--spring.kafka.consumer.isolation-level=read_committed",
		"--spring.kafka.producer.transaction-id-prefix=billing-${random.uuid}-",
	}
)

// tasks returns the options of a worker whose script sends it a task.
func tasks(script string) []string {
	return []string{"--drive=python3 " + script + " order-$MINIKAFKA_CALL", "--results=cat $MINIKAFKA_RUN_DIR/bills"}
}

// The mistakes that several services have.
const (
	leaderOnly     = `^crash-before-replication.*Lost.*(acks="?all|ProduceAcks.ALL|WaitForAll)`
	notIdempotent  = "^crash-before-answer.*Duplicated.*idempoten"
	skipsFailure   = "^write-refused.*Lost"
	commitsEarly   = "^kill-while-sending.*Lost.*Commit an offset only when"
	stuckByRefusal = "^write-refused.*Hung"
)

var services = []service{
	{
		name: "Bytewax/defaults", packages: "bytewax confluent-kafka", options: orders,
		command: bytewax("-m", "bytewax.run", "bytewax_billing:flow"),
		truth:   []string{notIdempotent, skipsFailure},
		remark:  "Without recovery, each start reads all input again. It looks for partitions only at its start.",
	},
	{
		name: "Bytewax/safest", packages: "bytewax confluent-kafka", options: orders,
		command: bytewax("bytewax_recovery.py"),
		truth:   []string{skipsFailure},
		remark:  "`enable.idempotence` and recovery. No setting prevents the loss: [a defect](found/bytewax-failed-sends.md).",
	},
	// Kombu acknowledges a task by committing the consumer's position, which is past the tasks that it has prefetched.
	{
		name: "Celery", packages: "celery kombu", options: tasks("celery_billing.py"),
		command: pythonWith("python3", queues, "-m", "celery", "--app=celery_billing", "worker", "--concurrency=1"),
		truth:   []string{"^kill-.*Lost"},
		remark:  "`task_acks_late`. The loss is [a defect](found/celery-prefetch.md).",
	},
	{
		name: "Django/defaults", packages: "django confluent-kafka", options: drive,
		command: python("django_shop.py"),
		truth:   []string{notIdempotent},
	},
	{
		name: "Django/safest", packages: "django confluent-kafka", options: drive, sample: true,
		command: python("django_shop.py", "idempotent"),
		remark:  "`enable.idempotence`",
	},
	{
		name: "FastAPI/defaults", packages: "fastapi aiokafka", options: drive,
		command: python("fastapi_shop.py"),
		truth:   []string{leaderOnly},
	},
	{
		name: "FastAPI/safest", packages: "fastapi aiokafka", options: drive,
		command: python("fastapi_shop.py", "idempotent"),
		truth:   []string{stuckByRefusal},
		remark:  "`enable_idempotence=True`. The hang is [a defect of aiokafka](FOUND.md#records-are-lost).",
	},
	{
		name: "FastStream/defaults", packages: "faststream aiokafka", options: orders, sample: true,
		command: python("faststream_billing.py"),
		truth:   []string{leaderOnly, skipsFailure, commitsEarly},
		remark:  "The default is documented as at most once.",
	},
	{
		name: "FastStream/safest", packages: "faststream aiokafka", options: orders,
		command: python("faststream_billing.py", "safest"),
		truth:   []string{stuckByRefusal},
		remark:  "`enable_idempotence=True`, `AckPolicy.NACK_ON_ERROR`, `auto_offset_reset=\"earliest\"`. The hang is aiokafka's.",
	},
	// Faust's guide says that an event is acknowledged when its agent raises an exception.
	{
		name: "Faust/defaults", packages: "faust-streaming aiokafka", options: orders,
		command: python("faust_billing.py", "worker", "--without-web"),
		truth:   []string{notIdempotent, skipsFailure},
		remark:  "As documented, an event whose agent fails is acknowledged.",
	},
	{
		name: "Faust/safest", packages: "faust-streaming aiokafka", options: orders,
		command: python("faust_billing.py", "safest", "worker", "--without-web"),
		truth:   []string{"^(crash-loop|kill-before-answer).*Duplicated.*outside"},
		remark:  "`exactly_once` and `CrashingSupervisor`. The duplicates are [a defect](found/faust-transaction.md).",
	},
	{
		name: "Flask", packages: "flask kafka-python", options: drive,
		command: python("flask_shop.py"),
		truth:   []string{stuckByRefusal},
		remark:  "The producer is idempotent by default. The hang is [a defect](found/kafka-python-refusal.md).",
	},
	{
		name: "kstreams/defaults", packages: "kstreams aiokafka", options: orders,
		command: python("kstreams_billing.py"),
		truth:   []string{leaderOnly, commitsEarly},
		remark:  "As documented, a stream stops at its first exception.",
	},
	{
		name: "kstreams/safest", packages: "kstreams aiokafka", options: orders,
		command: python("kstreams_manual.py"),
		remark: "`enable_idempotence=True`, manual commits, `auto_offset_reset=\"earliest\"`, `STOP_APPLICATION`, and no " +
			"[listener](found/kstreams-listener.md)",
	},
	{
		name: "Pathway", packages: "pathway", options: orders,
		command: pythonWith(install.PreviousPython, pathway, "pathway_billing.py"),
		truth:   []string{notIdempotent, skipsFailure, "^kill-while-sending.*Lost"},
		remark:  "Persistence is on. The losses are [a defect](found/pathway-checkpoint.md).",
	},
	{
		name: "PostgreSQL/commit-first", packages: "psycopg confluent-kafka", options: rows,
		command: withPostgres(python("postgres_sink.py", "commit-first")),
		truth:   []string{`Lost: ".".*Commit an offset only when`},
	},
	{
		name: "PostgreSQL/commit-last", packages: "psycopg confluent-kafka", options: rows,
		command: withPostgres(python("postgres_sink.py")),
		remark:  "The offset is committed after the row.",
	},
	{
		name: "Quix/defaults", packages: "quixstreams confluent-kafka", options: keyed,
		command: python("quix_billing.py", "at-least-once"),
		truth:   []string{"^power-cut.*Lost"},
		remark:  "It creates topics with one replica.",
	},
	// When Quix Streams recovers its state, it leaves out the changes of input that was not committed.
	{
		name: "Quix/safest", packages: "quixstreams confluent-kafka", options: keyed, sample: true,
		command: python("quix_billing.py", "exactly-once"),
		mayMeet: "librdkafka never sends the offsets of a transaction", // if a second transaction follows the outage
		remark:  "`exactly-once`, and `TopicConfig(replication_factor=3)`",
	},
	// The worker starts each task as it arrives, and leaves the commits to aiokafka's timer.
	{
		name: "Taskiq", packages: "taskiq taskiq-aio-kafka", options: tasks("taskiq_billing.py"),
		command: pythonWith("python3", queues, "-m", "taskiq", "worker", "--workers=1", "taskiq_billing:broker"),
		truth:   []string{"^kill-after-commit.*Lost"},
		remark:  "A `group_id`, with auto-commit.",
	},
	{
		name: "Express/defaults", packages: "express kafkajs", options: drive,
		command: node("express_shop.js"),
		truth:   []string{notIdempotent},
	},
	{
		name: "Express/safest", packages: "express kafkajs", options: drive,
		command: node("express_shop.js", "idempotent"),
		remark:  "`idempotent: true`, `maxInFlightRequests: 1`",
	},
	{
		name: "Fastify/defaults", packages: "fastify @platformatic/kafka", options: drive,
		command: node("fastify_shop.js"),
		truth:   []string{leaderOnly, notIdempotent},
	},
	{
		name: "Fastify/safest", packages: "fastify @platformatic/kafka", options: drive,
		command: node("fastify_shop.js", "idempotent"),
		remark:  "`idempotent: true`",
	},
	{
		name: "NestJS/defaults", packages: "@nestjs/microservices kafkajs", options: orders,
		command: node("nest_billing.js"),
		truth:   []string{skipsFailure, commitsEarly},
		remark:  "The handler does not wait for `emit`.",
	},
	{
		name: "NestJS/safest", packages: "@nestjs/microservices kafkajs", options: orders,
		command: node("nest_billing.js", "safest"),
		remark:  "The handler returns what `emit` returns; `idempotent`, `fromBeginning`, `enableShutdownHooks`.",
	},
	{
		name: "Watermill/defaults", packages: "watermill-kafka/v3 sarama", options: orders,
		command: golang("watermill"),
		truth:   []string{leaderOnly},
	},
	{
		name: "Watermill/safest", packages: "watermill-kafka/v3 sarama", options: orders,
		command: golang("watermill", "idempotent"),
		remark:  "`Producer.Idempotent`, `WaitForAll`, `MaxOpenRequests = 1`",
	},
	// Without breakOnFirstError, Camel's guide says, the consumer continues with the next record.
	{
		name: "Camel/defaults", packages: "camel-kafka", options: orders,
		command: java("Route.java", camel),
		truth:   []string{skipsFailure},
	},
	{
		name: "Camel/safest", packages: "camel-kafka", options: orders,
		command: java("Route.java", camel, "safest"),
		remark:  "`breakOnFirstError`, and manual commits",
	},
	{
		name: "Connect", packages: "connect-file", options: lines,
		command: java("Connect.java", connect, "connect-worker.properties", "connect-sink.properties"),
	},
	// The producers of Connect are not idempotent by default. A task whose send is refused fails until it is restarted.
	{
		name: "MirrorMaker", packages: "connect-mirror", options: orders, atLeastOnce: true, busyAlone: true, slow: true,
		command: java("Mirror.java", mirror, "mirror-maker.properties"),
		truth:   []string{notIdempotent, stuckByRefusal},
		remark:  "MirrorMaker 2, which promises at-least-once delivery. After a refused record, it copies nothing until it is restarted.",
	},
	// Spark notes a batch as done after its sends are acknowledged, and repeats it otherwise.
	{
		name: "Spark", packages: "spark-sql-kafka-0-10_2.13", options: orders, slow: true,
		command: withJVM(java("Spark.java", spark), "-Xmx1g", "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED"),
		remark:  "Structured Streaming with a `checkpointLocation`.",
	},
	{
		name: "Spring/endpoint", packages: "spring-boot-starter-kafka", options: drive,
		command: java("Shop.java", spring),
	},
	// A listener that begins at the end commits that position as soon as it has its partitions. That is too late for new ones.
	{
		name: "Spring/listener", packages: "spring-boot-starter-kafka", options: orders,
		command: java("Billing.java", spring),
		truth:   []string{"^add-partitions.*Lost.*(earliest|AtStart)"}, onlyAt: "add-partitions",
		remark: "The default of `auto-offset-reset` is `latest`.",
	},
	{
		name: "Spring/transactions", packages: "spring-boot-starter-kafka", options: orders,
		command: java("Billing.java", spring, springTransactions...),
		remark:  "`transaction-id-prefix`, `read_committed`, `earliest`",
	},
	{
		name: "Streams/defaults", packages: "kafka-streams", options: words,
		command: java("Count.java", streams, "at_least_once"),
		truth:   []string{"Duplicated: counts has"},
	},
	{
		name: "Streams/safest", packages: "kafka-streams", options: words,
		command: java("Count.java", streams, "exactly_once_v2"),
		remark:  "`exactly_once_v2`",
	},
	// Without resubmitOnFailure, omkafka's guide says, a record that fails is not sent again.
	{
		name: "rsyslog", command: rsyslog,
		truth:  []string{notIdempotent, skipsFailure},
		remark: "`imfile` and `omkafka` of the system's rsyslog.",
	},
}
