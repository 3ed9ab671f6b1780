package conformance_test

import (
	"math"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// inAdvance is how long a client may have used its quota in advance: all windows but the current one.
const inAdvance = 10 * time.Second

// limited gives a new client id a limit, and uses it from now on.
func (e *env) limited(name string, limit float64) {
	e.client = e.freshName()
	e.setLimit(quota{"ANONYMOUS", e.client}, name, limit)
}

// setLimit sets a limit, and waits until it counts on all brokers.
func (e *env) setLimit(q quota, name string, limit float64) {
	check(e, "setting "+name, e.limit(q, name, limit), none)
	e.waitApplied()
}

// large is a write of a few kilobytes.
func large(t topic) write { return writing(t, strings.Repeat("x", 5200)) }

// quotaRows is part Q of the table.
func quotaRows() []row {
	return append(quotaRequestRows(), []row{
		{id: "Q01", title: "producing more than the quota: the response comes at once and names the pause, which the next request waits for", run: func(e *env) {
			t := e.topic(on(e.A))
			const limit = 500
			e.limited("producer_byte_rate", limit)
			conn := e.conn(e.A)
			req := large(t).request()
			pause := time.Duration(len(conn.Frame(req))-4)*time.Second/limit - inAdvance
			start := time.Now()
			resp := answer[*kmsg.ProduceResponse](e, e.send(conn, req))
			check(e, "response", e.produced(resp).code, none)
			check(e, "throttle time", int64(resp.ThrottleMillis), int64(math.Round(pause.Seconds()*1000)))
			check(e, "did the answer wait", time.Since(start) >= pause, false)
			answer[*kmsg.ApiVersionsResponse](e, e.send(conn, request(kmsg.NewPtrApiVersionsRequest(), 0)))
			check(e, "did the next request wait", time.Since(start) >= pause, true)
			e.client = ""
			e.holds(t, strings.Repeat("x", 5200))
		}},
		{id: "Q02", title: "with acks=0 the quota pauses the connection, too", run: func(e *env) {
			t := e.topic(on(e.A))
			e.limited("producer_byte_rate", 500)
			conn, w := e.conn(e.A), large(t)
			w.acks = acksNone
			start := time.Now()
			if err := conn.Send(w.request()); err != nil {
				e.fatalf("sending: %v", err)
			}
			answer[*kmsg.ApiVersionsResponse](e, e.send(conn, request(kmsg.NewPtrApiVersionsRequest(), 0)))
			check(e, "did the next request wait", time.Since(start) > 500*time.Millisecond, true)
		}},
		{id: "Q03", title: "reading more than the quota: the response has no records, and a later one has them", run: func(e *env) {
			t := e.topic(on(e.A))
			for range 2 {
				check(e, "producing", e.produce(e.A, large(t)).code, none)
			}
			e.limited("consumer_byte_rate", 2000)
			fetch := func() (batches int, throttled bool) {
				resp := ask[*kmsg.FetchResponse](e, e.A, read{topic: t}.request())
				if len(resp.Topics) > 0 {
					batches = len(e.fetched(resp).batches)
				}
				return batches, resp.ThrottleMillis > 0
			}
			batches, throttled := fetch()
			check(e, "batches at first", batches, 2)
			check(e, "is it throttled at first", throttled, false)
			batches, throttled = fetch()
			check(e, "batches when it reads them again", batches, 0)
			check(e, "is it throttled then", throttled, true)
			e.wait("the batches", func() error {
				batches, _ = fetch()
				return is("batches", batches, 2)
			})
		}},
		{id: "Q04", title: "a quota for user and client id goes before one for the client id alone, and so does the default of all users", run: func(e *env) {
			t := e.topic(on(e.A))
			client := e.freshName()
			pause := func() bool {
				e.client = client
				defer func() { e.client = "" }()
				return ask[*kmsg.ProduceResponse](e, e.A, large(t).request()).ThrottleMillis > 0
			}
			const much = 1e9
			e.setLimit(quota{client: client}, "producer_byte_rate", 1)
			for _, stronger := range []quota{{"ANONYMOUS", client}, {"*", client}} {
				e.setLimit(stronger, "producer_byte_rate", much)
				check(e, "is it throttled with a stronger quota", pause(), false)
				e.setLimit(stronger, "producer_byte_rate", 0)
			}
			check(e, "is it throttled with the quota of its id", pause(), true)
		}},
		{id: "Q05", title: "request_percentage pauses a client for a second at most", run: func(e *env) {
			e.limited("request_percentage", 1e-7)
			conn := e.conn(e.A)
			start := time.Now()
			for range 2 {
				resp := answer[*kmsg.MetadataResponse](e, e.send(conn, request(kmsg.NewPtrMetadataRequest(), 9)))
				check(e, "throttle time", resp.ThrottleMillis, 1000)
			}
			check(e, "did the second request wait", time.Since(start) > 900*time.Millisecond, true)
		}},
		{id: "Q06", title: "a quota pauses one connection; another one of the same client is served", run: func(e *env) {
			t := e.topic(on(e.A))
			e.limited("producer_byte_rate", 10)
			start := time.Now()
			for range 2 {
				check(e, "response", e.produce(e.A, large(t)).code, none)
			}
			check(e, "did they wait", time.Since(start) > 5*time.Second, false)
		}},
	}...)
}

// quotaRequestRows are about DescribeClientQuotas and AlterClientQuotas.
func quotaRequestRows() []row {
	return []row{
		{id: "Q07", title: "DescribeClientQuotas finds quotas by name, by default, and strictly", run: func(e *env) {
			name := e.freshName()
			both, alone, byDefault := quota{name, name}, quota{user: name}, quota{name, "*"}
			for _, q := range []quota{both, alone, byDefault} {
				e.setLimit(q, "request_percentage", 200)
			}
			user := kmsg.DescribeClientQuotasRequestComponent{EntityType: "user", Match: &name}
			anyID := kmsg.DescribeClientQuotasRequestComponent{EntityType: "client-id", MatchType: kmsg.QuotasMatchTypeAny}
			defaultID := kmsg.DescribeClientQuotasRequestComponent{EntityType: "client-id", MatchType: kmsg.QuotasMatchTypeDefault}
			find := func(strict bool, by ...kmsg.DescribeClientQuotasRequestComponent) int {
				req := request(kmsg.NewPtrDescribeClientQuotasRequest(), 1)
				req.Components, req.Strict = by, strict
				return len(ask[*kmsg.DescribeClientQuotasResponse](e, e.A, req).Entries)
			}
			check(e, "of the user", find(false, user), 3)
			check(e, "of the user alone", find(true, user), 1)
			check(e, "of the user with any client id", find(false, user, anyID), 2)
			check(e, "of the user with the default", find(true, user, defaultID), 1)
		}},
		{id: "Q12", title: "responses about a quota list client-id before user, whatever the order in the request", run: func(e *env) {
			name := e.freshName()
			for _, order := range [][]string{{"user", "client-id"}, {"client-id", "user"}} {
				req := request(kmsg.NewPtrAlterClientQuotasRequest(), 1)
				req.Entries = []kmsg.AlterClientQuotasRequestEntry{{
					Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: order[0], Name: &name}, {Type: order[1], Name: &name}},
					Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "request_percentage", Value: 200}},
				}}
				entity := ask[*kmsg.AlterClientQuotasResponse](e, e.A, req).Entries[0].Entity
				check(e, "AlterClientQuotas", entity[0].Type+", "+entity[1].Type, "client-id, user")
			}
			e.setLimit(quota{name, name}, "request_percentage", 200)
			req := request(kmsg.NewPtrDescribeClientQuotasRequest(), 1)
			req.Components = []kmsg.DescribeClientQuotasRequestComponent{{EntityType: "user", Match: &name}}
			entries := ask[*kmsg.DescribeClientQuotasResponse](e, e.A, req).Entries
			check(e, "quotas", len(entries), 1)
			check(e, "DescribeClientQuotas", entries[0].Entity[0].Type+", "+entries[0].Entity[1].Type, "client-id, user")
		}},
		{id: "Q08", title: "AlterClientQuotas refuses unknown limits, limits that are not positive, fractions of bytes, and nobody", run: func(e *env) {
			q := quota{client: e.freshName()}
			for name, limit := range map[string]float64{"bytes": 1, "producer_byte_rate": 0.5, "consumer_byte_rate": -1, "connection_creation_rate": 5} {
				check(e, name, e.limit(q, name, limit), invalidRequest)
			}
			check(e, "for nobody", e.limit(quota{}, "producer_byte_rate", 1), invalidRequest)
			check(e, "limits", len(e.limits(e.A, q)), 0)
			check(e, "removing one that is not there", e.limit(q, "producer_byte_rate", 0), none)
		}},
	}
}
