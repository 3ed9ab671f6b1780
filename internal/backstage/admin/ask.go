// Package admin does an administrator's work with Kafka's own requests, so that it works on every engine, and by Kafka's rules.
package admin

import (
	"cmp"
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/backstage"
	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/engine"
)

// Ask sends a request to the broker that find returns. It asks again while the broker is down, or while code finds a
// retriable error in the response.
func Ask[R kmsg.Response](ctx context.Context, c engine.Cluster, find func() (engine.Node, error), q kmsg.Request, code func(R) int16) (resp R, err error) {
	try := func() bool {
		var broker engine.Node
		var answer kmsg.Response
		broker, err = find()
		if err != nil {
			return true
		}
		answer, err = backstage.Of(c).Ask(ctx, broker.ID(), q)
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

// LeaderOf finds a partition's leader for [Ask].
func LeaderOf(ctx context.Context, c engine.Cluster, topic string, partition int32) func() (engine.Node, error) {
	return func() (engine.Node, error) {
		limited, cancel := context.WithTimeout(ctx, backstage.Of(c).Patience)
		defer cancel()
		return c.WaitLeaderContext(limited, topic, partition)
	}
}
