package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/server/cluster"
)

// Asker sends a request to one broker.
type Asker func(context.Context, kmsg.Request) (kmsg.Response, error)

// Asker returns how to ask a broker.
func (s *Stage) Asker(broker int32) Asker {
	return func(ctx context.Context, q kmsg.Request) (kmsg.Response, error) { return s.Ask(ctx, broker, q) }
}

// AskOnce returns a broker's response to a request. If the response has an error at any level, it returns both.
func AskOnce[R kmsg.Response](ctx context.Context, broker Asker, q kmsg.Request) (resp R, err error) {
	answer, err := broker(ctx, q)
	if err != nil {
		return resp, err
	}
	return answer.(R), errorcode.Check(q, answer)
}

// IsFinal reports whether asking again cannot help.
func IsFinal(err error) bool {
	return errorcode.IsFinal(err) || errors.Is(err, cluster.ErrUnknownTopic)
}

// OfTopic turns an error that says that a topic does not exist into [cluster.ErrUnknownTopic], which is final.
// Kafka's own code is retriable, because a broker may only be slow to hear of the topic.
func OfTopic(topic string, err error) error {
	if errors.Is(err, kerr.UnknownTopicOrPartition) || errors.Is(err, kerr.InvalidTopicException) {
		return fmt.Errorf("%w: %s", cluster.ErrUnknownTopic, topic)
	}
	return err
}

// Ask sends a request to the broker that find returns, until it succeeds or its error is final. The request must be
// one that may be carried out twice.
func Ask[R kmsg.Response](ctx context.Context, c cluster.Cluster, find func() (cluster.Node, error), q kmsg.Request) (resp R, err error) {
	// A request may outlast the wait by a tenth, so that the broker's own timeout comes first.
	limit := Of(c).timeLimit()
	ctx, cancel := context.WithDeadline(ctx, time.Now().Add(limit).Add(limit/10))
	defer cancel()
	timeout := c.Wait("a response to "+kmsg.NameForKey(q.Key()), func() bool {
		var broker cluster.Node
		broker, err = find()
		if err != nil {
			return true
		}
		resp, err = AskOnce[R](ctx, Of(c).Asker(broker.ID()), q)
		return err == nil || IsFinal(err) || ctx.Err() != nil
	})
	return resp, cmp.Or(err, timeout)
}

// FindLeader finds a partition's leader for [Ask].
func FindLeader(ctx context.Context, c cluster.Cluster, topic string, partition int32) func() (cluster.Node, error) {
	return func() (cluster.Node, error) {
		limited, cancel := context.WithTimeout(ctx, Of(c).Patience)
		defer cancel()
		return c.WaitLeaderContext(limited, topic, partition)
	}
}
