package producertest_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/internal/explore/workload"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

// shop is a safe asynchronous producer. A habit changes it by replacing its functions.
type shop struct {
	opts []kgo.Opt
	open func() error
	send func([]workload.Record)
	// report gets the client's result for a record.
	report func(r workload.Record, err error)
	close  func() error

	cluster cluster.Cluster
	ctx     context.Context
	to      workload.Listener
	client  *kgo.Client
	// unanswered and delivered count the records that the client has got.
	unanswered, delivered atomic.Int64
}

type habit func(*shop)

func safe(*shop) {}

func newShop(c cluster.Cluster, h habit) *shop {
	s := &shop{cluster: c, opts: []kgo.Opt{
		kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.DialContext), kgo.DefaultProduceTopic("orders"),
		kgo.MetadataMinAge(100 * time.Millisecond), kgo.UnknownTopicRetries(-1), kgo.MaxBufferedRecords(2 * workload.OverQueue),
	}}
	s.open = func() error { return nil }
	s.send = s.produce
	s.report = func(r workload.Record, err error) { s.to.Result(r.ID, err) }
	s.close = func() error { return s.client.Flush(s.ctx) }
	h(s)
	return s
}

func (s *shop) Open(ctx context.Context, to workload.Listener) (err error) {
	s.ctx, s.to = ctx, to
	if s.client, err = kgo.NewClient(s.opts...); err != nil {
		return err
	}
	context.AfterFunc(ctx, s.client.Close)
	if err := s.open(); err != nil {
		return err
	}
	to.Started()
	return nil
}

func (s *shop) Send(records []workload.Record) { s.send(records) }

func (s *shop) Close() error { return s.close() }

func (s *shop) produce(records []workload.Record) {
	for _, r := range records {
		s.unanswered.Add(1)
		s.client.Produce(s.ctx, kgo.KeyStringRecord(r.Key, r.ID), func(_ *kgo.Record, err error) {
			if err == nil {
				s.delivered.Add(1)
			}
			s.unanswered.Add(-1)
			s.report(r, err)
		})
	}
}

// answer reports a result without a send.
func (s *shop) answer(records []workload.Record, err error) {
	for _, r := range records {
		s.to.Result(r.ID, err)
	}
}

func (s *shop) ping() error {
	ctx, cancel := context.WithTimeout(s.ctx, 5*time.Second)
	defer cancel()
	return s.client.Ping(ctx)
}

func (s *shop) awaitBrokers() error {
	for s.ping() != nil && s.ctx.Err() == nil {
		time.Sleep(time.Second)
	}
	return nil
}

func (s *shop) flushFor(limit time.Duration) error {
	ctx, cancel := context.WithTimeout(s.ctx, limit)
	defer cancel()
	return s.client.Flush(ctx)
}

func (s *shop) hang() { <-s.ctx.Done() }

func with(opts ...kgo.Opt) habit { return func(s *shop) { s.opts = append(s.opts, opts...) } }

// hostOf gives each run a cluster and a shop.
func hostOf(test *producertest.Test, h habit) producertest.Host {
	return func(stage producertest.Stage, play producertest.Play) error {
		o := test.Cluster
		stage.Complete(&o)
		c, err := mini.New(o)
		if err != nil {
			return err
		}
		defer c.Close()
		own := c
		_, err = play(own, newShop(own, h))
		return err
	}
}

// change changes the options of a test.
type change func(*producertest.Test)

func only(names ...string) change { return func(t *producertest.Test) { t.Only = names } }

func skip(names ...string) change {
	return func(t *producertest.Test) { t.Skip = append(t.Skip, names...) }
}

func accept(kinds ...string) change { return func(t *producertest.Test) { t.Accept = kinds } }

func declare(topic cluster.Topic) change {
	topic.Name = "orders"
	return func(t *producertest.Test) { t.Cluster.Topics = append(t.Cluster.Topics, topic) }
}

func config(name, value string) change {
	return declare(cluster.Topic{Configs: map[string]string{name: value}})
}

// tryShop tests a shop in virtual time.
func tryShop(t *testing.T, h habit, changes ...change) (r *producertest.Report, err error) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		test := &producertest.Test{Topic: "orders", Cluster: cluster.NewOptions(), Replay: func(name string) string { return name }}
		test.Cluster.Brokers = 3
		test.Host = hostOf(test, h)
		for _, c := range changes {
			c(test)
		}
		r, err = test.Run(t.Context())
		time.Sleep(time.Minute) // The shops' goroutines end.
	})
	return r, err
}

func testShop(t *testing.T, h habit, changes ...change) *producertest.Report {
	t.Helper()
	r, err := tryShop(t, h, changes...)
	if err != nil {
		t.Fatal(err)
	}
	for _, word := range []string{"Sent", "FirstRun", "firstRun", " to sent"} {
		if text := r.String() + r.Undecided; strings.Contains(text, word) {
			t.Errorf("the user of a producer test does not know %q:\n%s", word, text)
		}
	}
	return r
}

func mustPass(t *testing.T, r *producertest.Report) {
	t.Helper()
	if r.Fails() || r.Err() != nil {
		t.Errorf("the shop has not passed: %v\n%s", r.Err(), r)
	}
}

func mustFind(t *testing.T, r *producertest.Report, kind audit.Kind) {
	t.Helper()
	for _, f := range r.Findings {
		if f.Kind == kind && f.Fails {
			return
		}
	}
	t.Errorf("there is no finding %q: %v\n%s", kind, r.Err(), r)
}

func mustSay(t *testing.T, r *producertest.Report, parts ...string) {
	t.Helper()
	text := r.String() + "\n" + r.Undecided
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}
