package adminapi

import (
	"cmp"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/broker"
)

// DeleteTopics serves DeleteTopics (20), versions 1-6. v3 has a code of its own for a cluster
// that does not delete topics; v5 has messages; v6 has topic ids. Kafka shuffles the answers;
// here they are in the order of the request.
func DeleteTopics(r *broker.Request, q *kmsg.DeleteTopicsRequest) (kmsg.Response, error) {
	ctx, cancel := withTimeout(r, q.TimeoutMillis)
	defer cancel()
	resp := q.ResponseKind().(*kmsg.DeleteTopicsResponse)
	topics := topicsToDelete(q)
	count := map[election.TopicRef]int{}
	for _, t := range topics {
		count[topicRef(t)]++
	}
	var command election.DeleteTopics
	var places []int // of the command's topics in the answer
	for _, t := range topics {
		ref := topicRef(t)
		err := checkDeletion(t)
		if err == nil && count[ref] != 1 {
			if count[ref] == 0 {
				continue // answered where it was named first
			}
			count[ref] = 0
			err = invalid("Duplicate topic name.")
			if t.Topic == nil {
				err = invalid("Duplicate topic id.")
			}
		}
		a := kmsg.DeleteTopicsResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		if err != nil {
			refuseDeletion(&a, err, q.Version)
		} else {
			places = append(places, len(resp.Topics))
			command.Topics = append(command.Topics, ref)
		}
		resp.Topics = append(resp.Topics, a)
	}
	if len(places) == 0 {
		return resp, nil
	}
	results, err := do[[]election.TopicResult](ctx, r.Broker, &command)
	deleted := false
	for i, place := range places {
		switch a := &resp.Topics[place]; {
		case err != nil:
			refuseDeletion(a, err, q.Version)
		case results[i].Err != nil:
			refuseDeletion(a, results[i].Err, q.Version)
		default:
			a.Topic, a.TopicID = &results[i].Name, results[i].ID
			deleted = true
		}
	}
	if deleted {
		r.Broker.Settle(ctx, nil)
	}
	return resp, nil
}

// topicsToDelete returns the topics of a request of any version.
func topicsToDelete(q *kmsg.DeleteTopicsRequest) []kmsg.DeleteTopicsRequestTopic {
	if q.Version >= 6 {
		return q.Topics
	}
	var topics []kmsg.DeleteTopicsRequestTopic
	for i := range q.TopicNames {
		topics = append(topics, kmsg.DeleteTopicsRequestTopic{Topic: &q.TopicNames[i]})
	}
	return topics
}

func topicRef(t kmsg.DeleteTopicsRequestTopic) election.TopicRef {
	return election.TopicRef{Name: *cmp.Or(t.Topic, new("")), ID: t.TopicID}
}

// checkDeletion checks that the topic is named in one way.
func checkDeletion(t kmsg.DeleteTopicsRequestTopic) error {
	switch hasID := t.TopicID != (log.TopicID{}); {
	case t.Topic == nil && !hasID:
		return invalid("Neither topic name nor id were specified.")
	case t.Topic != nil && hasID:
		return invalid("You may not specify both topic name and topic id.")
	case t.Topic != nil && *t.Topic == "":
		return election.ErrUnknownTopicOrPartition // To the controller an empty name means an id.
	}
	return nil
}

func refuseDeletion(a *kmsg.DeleteTopicsResponseTopic, err error, version int16) {
	if errors.Is(err, election.ErrTopicDeletionDisabled) && version < 3 {
		err = invalid("Topic deletion is disabled.")
	}
	a.ErrorCode, a.ErrorMessage = apiError(err)
	if a.ErrorCode == kerr.UnknownTopicOrPartition.Code || a.ErrorCode == kerr.UnknownTopicID.Code {
		a.ErrorCode, a.ErrorMessage = describedError(err)
	}
}
