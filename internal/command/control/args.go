package control

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/minikafka/minikafka/internal/accident"
)

// ParseID reads the id of a node.
func ParseID(text string) (int32, error) {
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil || n < 0 {
		return 0, badRequest("%q is not a broker id", text)
	}
	return int32(n), nil
}

// ParsePartition reads TOPIC/PARTITION.
func ParsePartition(text string) (topic string, partition int32, err error) {
	topic, number, _ := strings.CutLast(text, "/")
	if partition, err = ParseID(number); topic == "" || err != nil {
		return "", 0, badRequest("%q: write TOPIC/PARTITION", text)
	}
	return topic, partition, nil
}

// parseTopicOrPartition reads TOPIC or TOPIC/PARTITION.
func parseTopicOrPartition(text string) (topic string, partitions []int32, err error) {
	if !strings.Contains(text, "/") {
		return text, nil, nil
	}
	topic, p, err := ParsePartition(text)
	return topic, []int32{p}, err
}

// ParseTarget reads TOPIC, TOPIC/PARTITION, group:ID or transaction:ID.
func ParseTarget(text string) (accident.Target, error) {
	switch kind, id, _ := strings.Cut(text, ":"); {
	case kind == "group" && id != "":
		return accident.Target{Group: id}, nil
	case kind == "transaction" && id != "":
		return accident.Target{TransactionalID: id}, nil
	}
	topic, partitions, err := parseTopicOrPartition(text)
	return accident.Target{Topic: topic, Partition: append(partitions, accident.AnyPartition)[0]}, err
}

// parseRole reads a target that has one leader or coordinator.
func parseRole(text string) (accident.Target, error) {
	t, err := ParseTarget(text)
	if err != nil || t.Partition == accident.AnyPartition {
		err = badRequest("%q: write TOPIC/PARTITION, group:ID or transaction:ID", text)
	}
	return t, err
}

// kafkaPartition is a partition as Kafka's logs and tools write it.
var kafkaPartition = regexp.MustCompile(`^(.+)[-:](\d+)$`)

// respell turns Kafka's spellings into ours: lists with commas, and orders-0 or orders:0 for a
// partition of a known topic.
func (e *Executor) respell(params []Param, args []string) (out []string) {
	for i, arg := range args {
		switch p := params[min(i, len(params)-1)]; {
		case p.Repeated && slices.Contains([]string{"broker", "topic", "int"}, p.Type):
			out = append(out, commaList(arg)...)
		case slices.Contains([]string{"partition", "target", "node", "broker"}, p.Type):
			out = append(out, e.respellPartition(arg))
		default:
			out = append(out, arg)
		}
	}
	return out
}

// respellPartition turns Kafka's name of a partition, such as orders-0, into orders/0. It leaves anything else alone.
func (e *Executor) respellPartition(arg string) string {
	m := kafkaPartition.FindStringSubmatch(arg)
	if m == nil {
		return arg
	}
	topic, partition := m[1], m[2]
	isKeyword := slices.Contains([]string{"controller", "group", "transaction"}, topic)
	if isKeyword || e.know([]string{topic}) != nil {
		return arg
	}
	if e.know([]string{arg}) == nil {
		return arg // A topic has this name.
	}
	return topic + "/" + partition
}

// commaList splits a list such as "0, 1". It never returns an empty one.
func commaList(text string) []string {
	words := strings.Split(strings.Trim(text, ", "), ",")
	for i, word := range words {
		words[i] = strings.TrimSpace(word)
	}
	return words
}
