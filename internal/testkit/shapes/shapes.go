package shapes

import (
	"crypto/rand"
	"errors"
	"slices"
	"sync"

	"github.com/minikafka/minikafka"
)

// shape is a way to write a test.
type shape struct {
	// findsItsTopic is set if the settings that the code asks for have no effect, so that they lose no record.
	findsItsTopic bool
	name          string
	test          func(*shop)
	// gap is a pattern for all that the test prints without a mistake.
	gap string
	// untestable are the mistakes that its sends cannot show, and impossible those that its code cannot make.
	untestable, impossible []string
	needsFranzGo           bool
	// isExact is set if each mistake must lead to no other kind of finding, and to its cure.
	isExact bool
	// reportsLate is set if it calls Sent only after all sends.
	reportsLate bool
}

func plain(s *shop) {
	s.createTopic(1)
	s.place()
}

// collect creates the topic, and lets the code send all records before the test reports their results.
func (s *shop) collect(send func()) {
	results := map[string]error{}
	s.sent = func(id string, err error) { results[id] = err }
	s.createTopic(1)
	send()
	for _, id := range s.ids {
		s.c.Sent(s.topic, id, results[id])
	}
}

var shapes = []shape{
	{name: "plain", test: plain, isExact: true},
	{name: "random-name", test: func(s *shop) {
		s.topic += "-" + rand.Text()
		plain(s)
	}},
	{name: "reads-back", test: readsBack},
	{name: "reads-back-in-a-group", test: readsBackInGroup},
	{name: "starts-its-reader-first", test: startsReaderFirst},
	{name: "reads-back-from-a-random-name", test: func(s *shop) {
		s.topic += "-" + rand.Text()
		readsBack(s)
	}},
	{name: "second-topic", test: func(s *shop) {
		s.beside("audit").place()
		plain(s)
	}},
	{name: "random-names-of-concurrent-senders", test: func(s *shop) {
		prefix := "test-" + rand.Text() + "-"
		var senders sync.WaitGroup
		senders.Go(s.beside(prefix + "audit").place)
		s.topic = prefix + s.topic
		plain(s)
		senders.Wait()
	}},
	{name: "deleted-by-cleanup", gap: "the resends to orders, because the test deletes that topic.*", test: func(s *shop) {
		s.t.Cleanup(func() { s.c.DeleteTopic(s.topic) })
		plain(s)
	}},
	{name: "deleted-in-the-first-run", test: func(s *shop) {
		s.beside("unused")
		plain(s)
		if s.c.FirstRun() {
			s.c.Produce(s.topic, 0, minikafka.Values("END")...)
			s.c.DeleteTopic(s.topic)
			s.c.DeleteTopic("unused")
		}
	}},
	{name: "compacted-with-one-key", test: func(s *shop) {
		s.createTopic(3, minikafka.TopicConfig("cleanup.policy", "compact"))
		s.settings.Key = "ann"
		s.place()
	}},
	{name: "application-creates-topic", test: func(s *shop) {
		s.ensureTopic()
		s.place()
	}},
	{name: "application-finds-its-topic", findsItsTopic: true, test: func(s *shop) {
		s.c.CreateTopic(s.topic, 1)
		s.ensureTopic()
		s.place()
	}},
	{
		name: "one-batch-with-callbacks", needsFranzGo: true, gap: "the order of orders, because all its records travelled in one request.*",
		untestable: []string{"retry-reorders"}, impossible: []string{"no-flush"},
		test: func(s *shop) {
			s.createTopic(1)
			s.queue()
		},
	},
	{name: "transactions", needsFranzGo: true, impossible: []string{"acks-1", "no-idempotence"}, test: func(s *shop) {
		s.settings.Transactions = true
		plain(s)
	}},
	{name: "sends-from-cleanup", test: func(s *shop) {
		s.createTopic(1)
		s.t.Cleanup(s.place)
	}},
	{
		name: "written-only-after-a-failure", gap: "the sends to orders, because it gets records only after a failure.*",
		untestable: []string{"acks-1", "no-idempotence", "no-retries", "short-timeout", "ignored-error", "cancelled", "retry-reorders", "unclean"},
		test: func(s *shop) {
			s.createTopic(1)
			main := s.beside("audit")
			deadLetters := sync.OnceFunc(s.place)
			main.sent = func(id string, err error) {
				s.c.Sent("audit", id, err)
				if err != nil {
					deadLetters()
				}
			}
			main.place()
		},
	},
	{
		name: "one-send", gap: "the order of orders, because the test has reported only one record.*", untestable: []string{"retry-reorders"},
		test: func(s *shop) {
			s.ids = s.ids[:1]
			plain(s)
		},
	},
	{name: "beside-an-invalid-order", gap: `the delivery of orders, because the send of "order-000" fails .*no items.*`, test: func(s *shop) {
		s.sent("order-000", errors.New("the order has no items"))
		plain(s)
	}},
	{name: "results-reported-at-the-end", reportsLate: true, test: func(s *shop) { s.collect(s.place) }},
	{
		name: "results-collected-in-another-order", untestable: []string{"retry-reorders"},
		gap: `the order of orders, because Sent got "order-002" before "order-001", but the run without-faults stored "order-001" before "order-002".*`,
		test: func(s *shop) {
			s.collect(func() {
				s.place()
				slices.Reverse(s.ids)
			})
		},
	},
	{
		name: "results-reported-by-goroutines", gap: "the order of orders, because its results were reported by different goroutines.*",
		untestable: []string{"retry-reorders"},
		test: func(s *shop) {
			s.sent = func(id string, err error) {
				var callback sync.WaitGroup
				callback.Go(func() { s.c.Sent(s.topic, id, err) })
				callback.Wait()
			}
			plain(s)
		},
	},
}
