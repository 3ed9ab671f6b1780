package reportcard_test

import (
	"flag"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/command/reportcard"
)

// program is how a client is started. Its arguments are produce, transact or consume, and the addresses of the brokers.
type program struct {
	version string
	command []string
	env     []string
	stderr  io.Writer // gets a copy, unless it is nil
}

// client is a column of the report card.
type client struct {
	name string
	// module is the module of a client in Go. These are all in programs/golang.
	module string
	// install installs any other client.
	install func(t *testing.T) program
	// lacks is what the library does not have, or "".
	lacks reportcard.Ability
	// causes explain results that are not ok. A key is a problem, or more precisely "ROW: PROBLEM". Without a problem, the outcome
	// takes its place. Most causes are tests of integration/defects.
	causes map[string]string
}

// These causes have no test of their own.
const (
	missesTruncation = "it [does not notice a truncation](FOUND.md#consumers-miss-records-get-them-again-or-hang)"
	readsAborted     = "it [ignores the list of aborted transactions](FOUND.md#consumers-miss-records-get-them-again-or-hang)"
	keepsConnection  = "it [keeps a silent connection](FOUND.md#producers-hang)"
	fetchesTwice     = "after a change of leader, the retry of an old fetch and a new fetch read the same partition"
)

var librdkafkaCauses = map[string]string{
	"duplicated": "`LibrdkafkaDuplicatesRecords`", "recreated-topic: producer stuck": "`LibrdkafkaMissesARecreatedTopic`",
}

var clients = []client{
	{name: "franz-go", module: "github.com/twmb/franz-go"},
	{name: "sarama", module: "github.com/IBM/sarama", causes: map[string]string{
		"refused": "`SaramaGivesUpRecordsWhenClosed`", "skipped": missesTruncation,
	}},
	{name: "kafka-go", module: "github.com/segmentio/kafka-go", lacks: reportcard.Transactions, causes: map[string]string{
		"duplicated": "it has no idempotent producer", "refused": "`KafkaGoGivesUpWithoutALeader`",
		"skipped": missesTruncation, "read though aborted": readsAborted, "invented": readsAborted,
		"unread": "probably `KafkaGoForgetsThatItIsAMember`",
	}},
	{name: "confluent-kafka-go", module: "github.com/confluentinc/confluent-kafka-go/v2", causes: librdkafkaCauses},
	{name: "Java", install: java},
	{name: "confluent-kafka", install: python("confluent-kafka", "confluent.py"), causes: librdkafkaCauses},
	{name: "kafka-python", install: python("kafka-python", "kafka_python.py"), causes: map[string]string{
		"producer stuck": "`KafkaPythonForgetsToCommit`",
	}},
	{name: "aiokafka", install: python("aiokafka", "aio.py"), causes: map[string]string{
		"unread": "`AiokafkaAsksAFormerLeader`", "skipped": missesTruncation,
	}},
	{name: "kafkajs", install: node("kafkajs", "kafkajs.js"), causes: map[string]string{
		"lost": "`KafkajsLosesRecords`", "refused": "`KafkajsReusesSequenceNumbers`",
		"producer stuck": "`KafkajsReusesSequenceNumbers`", "duplicated": "it repeats the stored part of a failed call",
		"hung-leader: producer stuck": "`KafkajsStaysWithAHungLeader`", "producer crashed": "`KafkajsNeverStartsATransactionAgain`",
		"skipped": missesTruncation, "silent-connection: producer stuck": keepsConnection,
		"hung-leader: lost": "probably `KafkajsReusesSequenceNumbers`",
	}},
	{name: "platformatic", install: node("@platformatic/kafka", "platformatic.js"), causes: map[string]string{
		"producer stuck": "`PlatformaticNeverFindsTheNewLeader`", "unread": "`PlatformaticAsksWithAnOldEpoch`",
		"skipped": "`PlatformaticMissesATruncation`", "read again": fetchesTwice,
		"all-brokers-lose-power: unread": "its stream fails, and the JoinGroup of the next consumer times out",
	}},
}

var clientFlag = flag.String("client", "franz-go", "the client to test, or all")

func hasClientFlag() (given bool) {
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "client" })
	return given
}

// chosenClients returns the clients that the flag names.
func chosenClients(t *testing.T) []client {
	t.Helper()
	if *clientFlag == "all" {
		return clients
	}
	names := lists.Map(clients, func(c client) string { return c.name })
	i := slices.Index(names, *clientFlag)
	if i < 0 {
		t.Fatalf("unknown client %q: choose all or one of %q, or grade another one with minikafka report-card", *clientFlag, names)
	}
	return clients[i : i+1]
}

// program installs the client. The clients in Go are in the binary golang.
func (c client) program(t *testing.T, golang string) program {
	if c.module == "" {
		return c.install(t)
	}
	version := install.Output(t, "go", "list", "-C", "programs/golang", "-m", "-f", "{{.Version}}", c.module)
	return program{version: strings.TrimPrefix(version, "v"), command: []string{golang, c.name}}
}

// buildGolang builds the program with all clients in Go.
func buildGolang(t *testing.T) string {
	t.Helper()
	install.Need(t, "gcc") // for librdkafka
	binary := filepath.Join(t.TempDir(), "golang")
	install.Output(t, "go", "build", "-C", "programs/golang", "-o", binary, ".")
	return binary
}

func java(t *testing.T) program {
	const version = "4.4.0"
	return program{version: version, command: install.Java(t, filepath.Join("programs", "Client.java"), "org.apache.kafka:kafka-clients:"+version)}
}

func python(pkg, source string) func(t *testing.T) program {
	return func(t *testing.T) program {
		return script(t, install.Python(t), filepath.Join("programs", source),
			"python3", "-c", "import importlib.metadata; print(importlib.metadata.version('"+pkg+"'))")
	}
}

func node(pkg, source string) func(t *testing.T) program {
	return func(t *testing.T) program {
		return script(t, install.Node(t), filepath.Join("programs", source), "node", "-p", "require(process.env.NODE_PATH + '/"+pkg+"/package.json').version")
	}
}

// script is a program that is run as it is. A command prints the version of its client.
func script(t *testing.T, env []string, source string, version ...string) program {
	t.Helper()
	command := append(append([]string{"env"}, env...), version...)
	return program{version: install.Output(t, command...), command: []string{version[0], source}, env: env}
}
