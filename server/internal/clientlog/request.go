package clientlog

import (
	"fmt"
	"log/slog"
	"reflect"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
)

// Values of Kafka's protocol.
const (
	groupCoordinator       = 0
	transactionCoordinator = 1
	latestTimestamp        = -1
	earliestTimestamp      = -2
	readCommitted          = 1
)

// Request returns the fields that describe a request in the log. It reads only the fields that are named here, so that no
// password, token or record gets there.
func Request(m *election.Image, q kmsg.Request) []slog.Attr {
	var topics, groups, transactions list
	walk(q, func(path []reflect.Value, name string, field reflect.Value) {
		switch meaning(path[len(path)-1], name) {
		case "Topic", "TopicID", "TopicNames", "SubscribedTopicNames", "SubscribedTopicRegex", "SourceTopics":
			topics.add(nameIn(m, field))
		case "Group", "Groups", "GroupID", "GroupIDs":
			groups.add(nameIn(m, field))
		case "TransactionalID", "TransactionalIDs", "TransactionID":
			transactions.add(nameIn(m, field))
		}
	})
	line := topics.appendTo(nil, "topics")
	line = groups.appendTo(line, "group")
	line = transactions.appendTo(line, "transactionalID")
	if lookup, is := q.(*kmsg.ListOffsetsRequest); is {
		line = timestamps(lookup).appendTo(line, "timestamp")
	}
	return line
}

// meaning returns the usual name of a field whose meaning depends on its neighbour. Other fields keep their names.
func meaning(entry reflect.Value, field string) string {
	switch field {
	case "CoordinatorKey", "CoordinatorKeys":
		switch entry.FieldByName("CoordinatorType").Int() {
		case groupCoordinator:
			return "Group"
		case transactionCoordinator:
			return "TransactionalID"
		}
	case "ResourceName":
		switch entry.FieldByName("ResourceType").Interface() {
		case kmsg.ConfigResourceTypeTopic, kmsg.ACLResourceTypeTopic:
			return "Topic"
		case kmsg.ConfigResourceTypeGroupConfig, kmsg.ACLResourceTypeGroup:
			return "Group"
		}
	}
	return field
}

// timestamps shows where a consumer wants to start.
func timestamps(q *kmsg.ListOffsetsRequest) *list {
	var all list
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			switch p.Timestamp {
			case latestTimestamp:
				all.add("latest")
			case earliestTimestamp:
				all.add("earliest")
			default:
				all.add(strconv.FormatInt(p.Timestamp, 10))
			}
		}
	}
	return &all
}

// FetchOffsets returns a field with the offsets that a request names. Those that only its session knows have not changed.
func FetchOffsets(m *election.Image, q *kmsg.FetchRequest) []slog.Attr {
	var offsets list
	for _, t := range q.Topics {
		for i := range t.Partitions {
			p := &t.Partitions[i]
			offsets.add(position(topicName(m, t.Topic, t.TopicID), p.Partition, p.FetchOffset))
		}
	}
	return offsets.appendTo(nil, "offsets")
}

func position(topic string, partition int32, offset int64) string {
	return fmt.Sprintf("%.*s/%d at %d", textBytes, topic, partition, offset)
}
