package engine_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/faketest"
	"github.com/minikafka/minikafka/internal/testkit/seed"
)

// fate is what happens to a generated record.
type fate string

const (
	arrives   fate = "arrives"
	isLost    fate = "is acknowledged and lost"
	isDropped fate = "is never sent"
	isResent  fate = "is stored twice"
)

// modelTest is a generated test, with what the rule needs to know of it.
type modelTest struct {
	*minikafka.Cluster
	fake     *skippable
	topic    string
	promises string // "Sent", "Expect" or ""
	accepted []minikafka.FindingKind

	hasExpected, hasBrokenPromise bool
	// copies and others count the second copies of promised records, and the records that Expect does not list.
	copies, others         int
	seenCopies, seenOthers int
}

// skippable is a test that may have called Skip.
type skippable struct {
	faketest.T
	isSkipped bool
}

func (s *skippable) Failed() bool  { return s.Failure != "" }
func (s *skippable) Skipped() bool { return s.isSkipped }

// model generates the tests of one cluster, and judges them by the rule in docs/reference/SHARING.md.
type model struct {
	*testing.T
	random *rand.Rand
	shared minikafka.UncheckedCluster // nil if the only test has its own cluster
	open   []*modelTest
	story  []string
	// hasUnseenLoss is set if a record without a call of Sent is lost, and no test has got that finding.
	hasUnseenLoss bool
}

func TestTheRuleOnGeneratedTests(t *testing.T) {
	t.Parallel()
	for _, number := range seed.Several(t, 120) {
		t.Run(fmt.Sprint("MINIKAFKA_SEED=", number), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				m := &model{T: t, random: rand.New(rand.NewPCG(number, 0))}
				m.play(number%3 > 0)
			})
		})
	}
}

var modelTopics = []string{"orders", "bills"}

func (m *model) play(isShared bool) {
	opts := []minikafka.Option{minikafka.Brokers(3), minikafka.InMemory(), minikafka.Topic("orders", 1), minikafka.Topic("bills", 1)}
	steps := 1 + m.random.IntN(6)
	if isShared {
		var err error
		m.shared, err = minikafka.New(opts...)
		check(m, err)
		defer func() { check(m, m.shared.Close()) }()
		steps *= 5
	}
	for range steps {
		if len(m.open) == 0 || (isShared && len(m.open) < len(modelTopics) && m.random.IntN(4) == 0) {
			m.begin(opts)
		}
		test := oneOf(m, m.open...)
		if isShared && m.random.IntN(4) == 0 {
			m.end(test)
		} else {
			oneOf(m, m.send, m.send, m.send, m.send, m.look, m.look, m.accept, m.input)(test)
		}
		time.Sleep(time.Second) // The audit tells the records of tests apart by their times too.
	}
	for len(m.open) > 0 {
		m.end(oneOf(m, m.open...))
	}
}

func oneOf[T any](m *model, all ...T) T { return all[m.random.IntN(len(all))] }

func (m *model) tell(test *modelTest, format string, args ...any) {
	m.story = append(m.story, "the test of "+test.topic+" "+fmt.Sprintf(format, args...))
}

func (m *model) begin(opts []minikafka.Option) {
	isTaken := func(topic string) bool {
		return slices.ContainsFunc(m.open, func(other *modelTest) bool { return other.topic == topic })
	}
	free := slices.DeleteFunc(slices.Clone(modelTopics), isTaken)
	test := &modelTest{fake: &skippable{}, topic: oneOf(m, free...), promises: oneOf(m, "Sent", "Expect", "")}
	if m.shared == nil {
		test.Cluster = minikafka.Start(test.fake, opts...)
	} else {
		test.Cluster = minikafka.Use(test.fake, m.shared)
	}
	m.open = append(m.open, test)
	m.tell(test, "begins, and promises with %q", test.promises)
}

func (m *model) send(test *modelTest) {
	id := fmt.Sprintf("record-%03d", len(m.story))
	what := oneOf(m, arrives, arrives, isLost, isLost, isResent, isDropped)
	isPromised := test.promises != "" && (m.random.IntN(3) > 0 || (what == isResent && test.promises == "Expect"))
	hasFailed := !isPromised && test.promises == "Sent" && m.random.IntN(2) == 0
	m.tell(test, "has %s, which %s; promised: %t, reported as failed: %t", id, what, isPromised, hasFailed)
	m.cause(test, id, what)
	switch {
	case hasFailed:
		test.Sent(test.topic, id, errors.New("the send has failed"))
	case isPromised && test.promises == "Sent":
		test.Sent(test.topic, id, nil)
	case isPromised:
		test.Expect(test.topic, minikafka.Values(id)...)
		test.hasExpected = true
	}
	switch {
	case isPromised && what == isResent:
		test.copies++
	case isPromised && what != arrives:
		test.hasBrokenPromise = true
	case !isPromised && what == arrives:
		test.others++
	case what == isLost && !hasFailed:
		m.hasUnseenLoss = true
	}
}

// cause lets a client's record meet its fate.
func (m *model) cause(test *modelTest, id string, what fate) {
	acks := kgo.AllISRAcks()
	switch what {
	case isDropped:
		return
	case isLost:
		acks = kgo.LeaderAck()
		defer loseNext(test)()
	case isResent:
		test.Fault(minikafka.Fault{APIs: []string{"Produce"}, Error: "REQUEST_TIMED_OUT", Effect: minikafka.ErrorAfterWork})
	case arrives:
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(test.Addrs()...), kgo.Dialer(test.DialContext), kgo.DisableIdempotentWrite(), kgo.RequiredAcks(acks))
	check(m, err)
	defer client.Close()
	check(m, client.ProduceSync(m.Context(), &kgo.Record{Topic: test.topic, Value: []byte(id)}).FirstErr())
}

// loseNext returns a function that loses what the topic of a test has got in the meantime.
func loseNext(test *modelTest) func() {
	leader := test.Leader(test.topic, 0)
	release := test.HoldReplication(test.topic, 0)
	return func() {
		leader.Crash()
		release()
		leader.Restart()
		test.WaitHealthy()
	}
}

// input writes a record with the cluster's own Produce, and may lose it. The rule ignores it.
func (m *model) input(test *modelTest) {
	if m.random.IntN(2) == 0 {
		m.tell(test, "writes input")
		test.Produce(test.topic, 0, minikafka.Values("input")...)
		return
	}
	m.tell(test, "loses input")
	defer loseNext(test)()
	test.Leader(test.topic, 0).Produce(test.topic, 0, minikafka.Values("input")...)
}

func (m *model) look(test *modelTest) {
	m.tell(test, "looks at the audit")
	test.Audit()
	m.hasUnseenLoss = false
	test.seenCopies = test.copies
	if test.hasExpected {
		test.seenOthers = test.others
	}
}

func (m *model) accept(test *modelTest) {
	kind := oneOf[minikafka.FindingKind](m, "lost", "duplicated")
	m.tell(test, "accepts %s", kind)
	test.Accept(kind)
	test.accepted = append(test.accepted, kind)
}

func (m *model) end(test *modelTest) {
	m.open = slices.DeleteFunc(m.open, func(other *modelTest) bool { return other == test })
	acceptsLoss := slices.Contains(test.accepted, "lost")
	hasLoss := test.hasBrokenPromise || (m.hasUnseenLoss && len(m.open) == 0)
	hasCopy := test.copies > test.seenCopies && !slices.Contains(test.accepted, "duplicated")
	hasOther := test.hasExpected && test.others > test.seenOthers
	mustFail := (hasLoss && !acceptsLoss) || hasCopy || hasOther
	test.fake.isSkipped = m.shared != nil && test.promises == "" && m.random.IntN(2) == 0 // A skip hides no loss of the others.
	test.fake.End()
	m.tell(test, "ends; skipped: %t", test.fake.isSkipped)
	if failure := test.fake.Failure; (failure != "") != mustFail {
		m.Errorf("%s\nIt must fail: %t, but its failure is:\n%s", strings.Join(m.story, "\n"), mustFail, failure)
	}
	if acceptsLoss || test.fake.Failure != "" { // A failure shows the audit.
		m.hasUnseenLoss = false
	}
}
