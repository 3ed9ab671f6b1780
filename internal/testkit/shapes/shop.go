package shapes

import (
	"cmp"
	"sync"
	"testing" //nolint:depguard // The tests of two modules share this package.

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
)

// mistake breaks one rule of a reliable producer, or none.
type mistake struct {
	name string
	// kind is a pattern for the failure that it deserves, and cure one for its advice.
	kind, cure string
	settings   Settings
	// These are mistakes of the code around the producer. The last record is the one that is not flushed, or is cancelled.
	ignoresErrors, requeues, leavesLast, cancelsLast bool
	// replicas and configs describe the topic. 0 means three replicas.
	replicas int
	configs  map[string]string
}

var mistakes = []mistake{
	{name: "none"},
	{name: "acks-1", kind: "Lost", cure: "AllISRAcks|WaitForAll|RequireAll", settings: Settings{AcksOne: true}},
	{name: "no-idempotence", kind: "Duplicated", cure: `[Ii]dempoten.*Accept: \[\]string{"duplicated"}`, settings: Settings{NoIdempotence: true}},
	{name: "no-retries", kind: "Undelivered", cure: "Retry for 30 s or more", settings: Settings{NoRetries: true}},
	{name: "short-timeout", kind: "Undelivered", cure: `your timeouts.*Accept: .*"undelivered"}`, settings: Settings{ShortTimeout: true}},
	{name: "ignored-error", kind: "Lost", cure: `return its error.*Skip: \[\]string{"write-refused"}`, ignoresErrors: true},
	{name: "no-flush", kind: "Lost", cure: "Flush|Close", leavesLast: true},
	{name: "cancelled", kind: "context canceled", cancelsLast: true},
	{name: "retry-reorders", kind: "Reordered", cure: `Hold back later records.*Accept: .*"reordered"}`, requeues: true},
	{name: "one-replica", kind: "Unsafe", cure: "three replicas, in production", replicas: 1},
	{name: "two-replicas", kind: "Unsafe", cure: "three replicas, in production", replicas: 2},
	{name: "min-isr-1", kind: "Unsafe", cure: "Set min.insync.replicas=2", configs: map[string]string{"min.insync.replicas": "1"}},
	{name: "unclean", kind: "Lost", cure: "unclean.leader.election.enable=false", configs: map[string]string{"unclean.leader.election.enable": "true"}},
}

// shop is the code under test, which has one mistake, and the test around it.
type shop struct {
	t       *testing.T
	c       *minikafka.Cluster
	library Library
	mistake
	topic string
	ids   []string
	// sent gets the result of each send.
	sent func(id string, err error)
}

func newShop(t *testing.T, c *minikafka.Cluster, library Library, m mistake, topic string) *shop {
	s := &shop{t: t, c: c, library: library, mistake: m, topic: topic, ids: []string{"order-001", "order-002"}}
	s.sent = func(id string, err error) { c.Sent(s.topic, id, err) }
	return s
}

// beside returns other code, which has no mistake, and writes to a new topic.
func (s *shop) beside(topic string) *shop {
	other := newShop(s.t, s.c, s.library, mistake{}, topic)
	other.ids = []string{"entry-001", "entry-002"}
	other.createTopic(1)
	return other
}

// createTopic creates the topic as a test does.
func (s *shop) createTopic(partitions int, opts ...minikafka.TopicOption) {
	opts = append(opts, minikafka.ReplicationFactor(cmp.Or(s.replicas, 3)))
	for name, value := range s.configs {
		opts = append(opts, minikafka.TopicConfig(name, value))
	}
	s.c.CreateTopic(s.topic, partitions, opts...)
}

// ensureTopic creates the topic as an application does. It may exist already.
func (s *shop) ensureTopic() {
	topic := kmsg.CreateTopicsRequestTopic{Topic: s.topic, NumPartitions: 1, ReplicationFactor: int16(cmp.Or(s.replicas, 3))}
	for name, value := range s.configs {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
	}
	q := kmsg.NewPtrCreateTopicsRequest()
	q.Topics = append(q.Topics, topic)
	admin := newClient(s.t, s.c)
	defer admin.Close()
	if _, err := q.RequestWith(s.t.Context(), admin); err != nil {
		s.t.Fatal(err)
	}
}

// producer returns that for the nth id. The one that is to leave its record behind is never closed.
func (s *shop) producer(usual Producer, n int) Producer {
	if n < len(s.ids)-1 || (!s.leavesLast && !s.cancelsLast) {
		return usual
	}
	last := s.library(s.t, s.c, Settings{Topic: s.topic, Key: s.settings.Key, Lingers: s.leavesLast, Cancels: s.cancelsLast})
	if s.cancelsLast {
		s.t.Cleanup(last.Close)
	}
	return last
}

func (s *shop) connect() Producer {
	settings := s.settings
	settings.Topic = s.topic
	return s.library(s.t, s.c, settings)
}

// report passes a result to the test, unless the code hides it. It reports whether the record is to be sent again.
func (s *shop) report(id string, err error) (again bool) {
	if s.ignoresErrors || s.requeues {
		s.sent(id, nil)
	} else {
		s.sent(id, err)
	}
	return err != nil && s.requeues
}

// place sends the ids one after the other, and waits for each result.
func (s *shop) place() {
	p := s.connect()
	defer p.Close()
	var later []string
	for n, id := range s.ids {
		if s.report(id, s.producer(p, n).Send(id)) {
			later = append(later, id)
		}
	}
	for _, id := range later {
		_ = p.Send(id)
	}
}

// queue sends the ids at once, and reports each result in its callback.
func (s *shop) queue() {
	p := s.connect()
	defer p.Close()
	var pending sync.WaitGroup
	later := make(chan string, len(s.ids))
	for n, id := range s.ids {
		pending.Add(1)
		s.producer(p, n).Queue(id, func(err error) {
			defer pending.Done()
			if s.report(id, err) {
				later <- id
			}
		})
	}
	pending.Wait()
	for len(later) > 0 {
		_ = p.Send(<-later)
	}
}
