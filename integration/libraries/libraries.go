// Package libraries has a program for each of ten client libraries, and installs it for the suites that need it.
// Each program is an adapter for the command minikafka report-card. The flag -client chooses the libraries that a test uses.
package libraries

import (
	"flag"
	"slices"

	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/command/reportcard"
)

// Client is a client library.
type Client struct {
	Name string
	// Module is the module of a client in Go. These are all in programs/golang.
	Module string
	// Install installs any other client.
	Install func(t install.TB) Program
	// Lacks is what the library does not have, or "".
	Lacks reportcard.Ability
}

// All has the clients, in the order of the report card's columns.
var All = []Client{
	{Name: "franz-go", Module: "github.com/twmb/franz-go"},
	{Name: "sarama", Module: "github.com/IBM/sarama"},
	{Name: "kafka-go", Module: "github.com/segmentio/kafka-go", Lacks: reportcard.Transactions},
	{Name: "confluent-kafka-go", Module: "github.com/confluentinc/confluent-kafka-go/v2"},
	{Name: "Java", Install: java("4.4.0")},
	{Name: "confluent-kafka", Install: python("confluent-kafka", "confluent.py")},
	{Name: "kafka-python", Install: python("kafka-python", "kafka_python.py")},
	{Name: "aiokafka", Install: python("aiokafka", "aio.py")},
	{Name: "kafkajs", Install: node("kafkajs", "kafkajs.js")},
	{Name: "platformatic", Install: node("@platformatic/kafka", "platformatic.js")},
}

var clientFlag = flag.String("client", "franz-go", "the client to test, or all")

// HasFlag reports whether -client was given.
func HasFlag() (given bool) {
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "client" })
	return given
}

// IsChosen reports whether -client includes the client with this name.
func IsChosen(name string) bool { return *clientFlag == name || *clientFlag == "all" }

// Chosen returns the clients that -client names.
func Chosen(t install.TB) []Client {
	t.Helper()
	if *clientFlag == "all" {
		return All
	}
	names := lists.Map(All, func(c Client) string { return c.Name })
	i := slices.Index(names, *clientFlag)
	if i < 0 {
		t.Fatalf("unknown client %q: choose all or one of %q, or grade another one with minikafka report-card", *clientFlag, names)
	}
	return All[i : i+1]
}
