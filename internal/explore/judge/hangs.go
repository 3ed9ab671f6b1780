package judge

import (
	"slices"
	"strings"
)

// hang is a defect of a client library that makes programs hang.
type hang struct {
	// title is its beginning in docs/evidence/FOUND.md.
	title string
	// clients has parts of the library's names.
	clients []string
	matches func(h *History) bool
}

var librdkafka = []string{"rdkafka", "confluent-kafka"}

var hangs = []hang{
	{"librdkafka never starts to read", librdkafka, func(h *History) bool { return h.Accident.Request == "OffsetFetch" }},
	{"librdkafka never sends the offsets of a transaction", librdkafka, func(h *History) bool { return h.count("AddOffsetsToTxn") > 0 }},
	{"kafka-python forgets to commit", []string{"kafka-python"}, (*History).usesTransactions},
	{"kafka-python forgets which partitions it got", []string{"kafka-python"}, func(h *History) bool { return h.count("JoinGroup") > 0 }},
	{"aiokafka asks a former leader", []string{"aiokafka"}, func(h *History) bool { return h.count("JoinGroup") > 0 && !h.Input.Delivered }},
	{"kafkajs never starts a transaction again", []string{"kafkajs"}, func(h *History) bool { return h.Accident.Request == "EndTxn" }},
	{"@platformatic/kafka never finds a new leader", []string{"platformatic"}, func(h *History) bool { return h.Accident.Request == "" }},
	{"sarama never sends a record", []string{"sarama"}, func(h *History) bool { return h.Accident.Request == "" }},
	{"kafka-go waits for a broker that hangs", []string{"segmentio/kafka-go"}, func(h *History) bool { return h.Accident.Name == "pause" }},
}

// knownHang returns the title of a defect that fits a run, or "".
func knownHang(h *History) string {
	if !h.Accident.does(BreaksCluster) {
		return ""
	}
	for _, known := range hangs {
		uses := slices.ContainsFunc(h.Clients, func(client string) bool {
			// confluent-kafka-python is not kafka-python.
			client = strings.Replace(client, "confluent-kafka-python", "confluent-kafka", 1)
			return slices.ContainsFunc(known.clients, func(name string) bool { return strings.Contains(client, name) })
		})
		if uses && known.matches(h) {
			return known.title
		}
	}
	return ""
}

func (h *History) usesTransactions() bool {
	return h.OpenTransaction || h.count("EndTxn", "AddPartitionsToTxn") > 0
}
