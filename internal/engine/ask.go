package engine

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/server/cluster"
)

// Asker sends a request to one broker.
type Asker func(context.Context, kmsg.Request) (kmsg.Response, error)

// AskOnce returns a broker's response to a request, and reports whether there is one.
func AskOnce[R kmsg.Response](ctx context.Context, broker Asker, q kmsg.Request) (resp R, ok bool) {
	answer, err := broker(ctx, q)
	resp, ok = answer.(R)
	return resp, ok && err == nil
}

// Ask sends a request to the broker that find returns. It asks again while the broker is down, or while code finds a
// retriable error in the response.
func Ask[R kmsg.Response](ctx context.Context, c cluster.Cluster, find func() (cluster.Node, error), q kmsg.Request, code func(R) int16) (resp R, err error) {
	// A request may outlast the wait by a tenth, so that the broker's own timeout comes first.
	limit := Of(c).timeLimit()
	ctx, cancel := context.WithDeadline(ctx, time.Now().Add(limit).Add(limit/10))
	defer cancel()
	try := func() bool {
		var broker cluster.Node
		var answer kmsg.Response
		broker, err = find()
		if err != nil {
			return true
		}
		answer, err = Of(c).Ask(ctx, broker.ID(), q)
		if err == nil {
			resp = answer.(R)
			err = errorcode.Err(code(resp))
		}
		again := kerr.IsRetriable(err) || errors.Is(err, cluster.ErrNotRunning)
		return !again || ctx.Err() != nil
	}
	timeout := c.Wait("a response to "+kmsg.NameForKey(q.Key()), try)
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
