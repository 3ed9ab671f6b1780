package judge

import (
	"slices"
	"strings"
)

// Cause is the mistake behind a finding. Advice and grouping follow from it.
type Cause string

// The causes.
const (
	Audited          Cause = "audited" // the audit knows the cause and the advice
	NoFlush          Cause = "no-flush"
	IgnoredError     Cause = "ignored-error"
	IgnoredAbort     Cause = "ignored-abort"
	EarlyCommit      Cause = "early-commit"
	CommitAfterError Cause = "commit-after-error"
	EarlyAnswer      Cause = "early-answer"
	ResetToEnd       Cause = "reset-to-end"
	TotalTooLow      Cause = "total-too-low"
	TotalTooHigh     Cause = "total-too-high"
	SentAgain        Cause = "sent-again"
	WrongOffset      Cause = "wrong-offset"
	NewGroup         Cause = "new-group"
	DeliveredAgain   Cause = "delivered-again"
	Unexpected       Cause = "unexpected" // more than the user expects, without faults
	Stuck            Cause = "stuck"
	Objected         Cause = "objected"
	ObjectedAfterEnd Cause = "objected-after-restart"
)

// advice explains a cause.
type advice struct{ why, fix string }

const (
	neverStored = "the records were never stored: the producer has given them up, or has ended while it still had them"
	tooOften    = "the application has sent the records more often than expected"
	exactlyOnce = "commit offsets and results in one transaction, or make processing idempotent"
)

var advices = map[Cause]advice{
	NoFlush: {neverStored, "flush before exit, and check the error of each send: fail if a record was not delivered"},
	IgnoredError: {
		neverStored, "check the error of each send, and retry for longer or fail; if there was no error, suspect the client library",
	},
	IgnoredAbort: {
		"a transaction was aborted or left open", "check the error of each send and commit: repeat an aborted transaction, or fail",
	},
	EarlyCommit: {
		"the offset of the input was committed before the output was stored",
		"commit after processing: commit an offset only when the results of its record are stored",
	},
	CommitAfterError: {
		"the program has passed the input, though its output was not stored",
		"commit after processing: check the error of each send, and then retry or fail without a commit, also in error handlers and in close",
	},
	EarlyAnswer: {neverStored, "answer a call only when Kafka has acknowledged its records, and report an error otherwise"},
	ResetToEnd: {
		"the group had no committed offset, so the next instance began at the end of the log", "auto.offset.reset=earliest",
	},
	TotalTooLow:  {"input has been passed that is no part of the result", "store the state before its offsets are committed, or both in one transaction"},
	TotalTooHigh: {"input was counted again", exactlyOnce + " (in Kafka Streams: processing.guarantee=exactly_once_v2)"},
	SentAgain:    {tooOften, "let an idempotent producer retry, instead of sending again after an error"},
	WrongOffset: {
		tooOften, "send the offset after the last record with each transaction, and repeat only transactions that were aborted",
	},
	NewGroup:         {tooOften, "use the same group.id at each start"},
	DeliveredAgain:   {"the input was delivered again", exactlyOnce},
	Unexpected:       {why: tooOften},
	Stuck:            {fix: "give each call a time limit, and recover or fail; if the call has one, suspect the client library"},
	ObjectedAfterEnd: {fix: "commit after processing, and make processing idempotent"},
}

// hang is a defect of a client library that makes programs hang.
type hang struct {
	// title is its beginning in docs/FOUND.md.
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
	{"kafkajs never starts a transaction again", []string{"kafkajs"}, func(h *History) bool { return h.Accident.Request == "EndTxn" }},
	{"@platformatic/kafka never finds a new leader", []string{"platformatic"}, func(h *History) bool { return h.Accident.Request == "" }},
	{"sarama never sends a record", []string{"sarama"}, func(h *History) bool { return h.Accident.Request == "" }},
	{"kafka-go waits for a broker that hangs", []string{"segmentio/kafka-go"}, func(h *History) bool { return h.Accident.Name == "pause" }},
}

// knownHang returns the title of a defect that fits a run, or "".
func knownHang(h *History) string {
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
