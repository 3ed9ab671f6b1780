package adminapi

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// CreatePartitions serves CreatePartitions (37), versions 0-3, which differ only in their
// encoding. Topics that are named more than once are answered first.
func CreatePartitions(r *broker.Request, q *kmsg.CreatePartitionsRequest) (kmsg.Response, error) {
	ctx, cancel := withTimeout(r, q.TimeoutMillis)
	defer cancel()
	resp := q.ResponseKind().(*kmsg.CreatePartitionsResponse)
	answer := func(name string, err error) {
		a := kmsg.CreatePartitionsResponseTopic{Topic: name}
		a.ErrorCode, a.ErrorMessage = apiError(err)
		if a.ErrorCode == kerr.UnknownTopicOrPartition.Code {
			a.ErrorMessage = nil
		}
		resp.Topics = append(resp.Topics, a)
	}
	topics, repeated := split(q.Topics, func(t kmsg.CreatePartitionsRequestTopic) string { return t.Topic })
	for _, name := range repeated {
		answer(name, invalid("Duplicate topic name."))
	}
	if len(topics) == 0 {
		return resp, nil
	}
	command := election.CreatePartitions{ValidateOnly: q.ValidateOnly}
	for _, t := range topics {
		more := election.MorePartitions{Name: t.Topic, Count: t.Count}
		if t.Assignment != nil {
			more.Assignment = make([][]int32, 0, len(t.Assignment))
		}
		for _, p := range t.Assignment {
			more.Assignment = append(more.Assignment, p.Replicas)
		}
		command.Topics = append(command.Topics, more)
	}
	results, err := do[[]election.TopicResult](ctx, r.Broker, &command)
	var changed []string
	for i, t := range topics {
		failed := err
		if err == nil {
			failed = results[i].Err
		}
		if failed == nil {
			changed = append(changed, t.Topic)
		}
		answer(t.Topic, failed)
	}
	if len(changed) > 0 && !q.ValidateOnly {
		r.Broker.Settle(ctx, changed)
	}
	return resp, nil
}
