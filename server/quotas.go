package server

import (
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/quotas"
)

// use counts what a request used against a quota of its client, and returns the pause that the
// client must make.
func (c *conn) use(r *broker.Request, quota string, used float64) time.Duration {
	entity, limit, ok := quotas.Limit(c.server.Image().Quotas, quota, userName(r), r.ClientID)
	if !ok {
		return 0
	}
	pause := c.server.meters.Use(quota, entity, limit, used)
	if pause > 0 && r.Key == kmsg.Produce {
		c.saw(advice.Setback{Kind: advice.Throttled, Lasts: pause, What: "throttled the client for its quota " + quota, Remedy: "Raise the quota " + quota + "."})
	}
	return pause
}

func userName(r *broker.Request) string { return strings.TrimPrefix(r.Principal, "User:") }

const (
	produceQuota = "producer_byte_rate"
	fetchQuota   = "consumer_byte_rate"
	requestQuota = "request_percentage"
)

// limitFetch makes a fetch no larger than what its client may read in all windows. A larger one
// would be throttled again and again.
func (c *conn) limitFetch(r *broker.Request) {
	q, is := r.Body.(*kmsg.FetchRequest)
	if !is || len(c.server.Image().Quotas) == 0 {
		return
	}
	if _, limit, ok := quotas.Limit(c.server.Image().Quotas, fetchQuota, userName(r), r.ClientID); ok {
		most := limit * float64(c.server.meters.Samples-1) * c.server.meters.Window.Seconds()
		q.MaxBytes = int32(min(float64(q.MaxBytes), most))
		q.MinBytes = min(q.MinBytes, q.MaxBytes)
	}
}

// throttle returns the pause that a client must make after a request of this size. The answer
// names the pause; an answer to a fetch loses its records, which a later one has
// (RequestHandlerHelper, KafkaApis).
func (c *conn) throttle(r *broker.Request, size int, began time.Time, resp kmsg.Response) time.Duration {
	if len(c.server.Image().Quotas) == 0 {
		return 0
	}
	produced, isProduce := r.Body.(*kmsg.ProduceRequest)
	fetched, isFetch := resp.(*kmsg.FetchResponse)
	var pause time.Duration
	if !isProduce || produced.Acks != 0 {
		pause = min(c.use(r, requestQuota, 100*c.worked(began).Seconds()), c.server.meters.Window)
	}
	switch {
	case isProduce:
		pause = max(pause, c.use(r, produceQuota, float64(size)))
	case isFetch:
		size := float64(4 + len(fetched.AppendTo(nil)))
		if pause = max(pause, c.use(r, fetchQuota, size)); pause > 0 {
			c.use(r, fetchQuota, -size)
			c.server.sessions.Untold(fetched.SessionID, fetched.Topics)
			fetched.Topics = nil
		}
	}
	if t, ok := resp.(kmsg.SetThrottleResponse); ok && pause > 0 {
		t.SetThrottle(durations.Millis32(pause))
	}
	return pause
}

// worked returns how long the request in progress has used the broker, without its waits.
func (c *conn) worked(began time.Time) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.waitsFrom.IsZero() {
		return time.Since(began)
	}
	return c.waitsFrom.Sub(began)
}
