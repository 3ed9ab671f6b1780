package producertest_test

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/workload"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

func TestTenRules(t *testing.T) {
	t.Parallel()
	notIdempotent := kgo.DisableIdempotentWrite()
	for rule, c := range map[string]struct {
		habit  habit
		change change
		run    string
		kind   audit.Kind
	}{
		"acks":        {with(notIdempotent, kgo.RequiredAcks(kgo.LeaderAck())), skip(), "single/crash-before-replication", "lost"},
		"idempotence": {with(notIdempotent), skip(), "single/crash-before-answer", "duplicated"},
		"retries":     {with(notIdempotent, kgo.RecordRetries(0)), skip(), "single/leader-moves", "undelivered"},
		"timeouts":    {with(notIdempotent, kgo.RecordDeliveryTimeout(5*time.Second)), skip(), "single/no-leader", "undelivered"},
		"errors":      {firesAndForgets, skip(), "single/write-refused", "lost"},
		"flush":       {lacksFlush, skip(), "close-at-once", "lost"},
		"order":       {resendsLater, skip(), "overlapping/write-refused", "reordered"},
		"replicas":    {safe, declare(cluster.Topic{ReplicationFactor: 2}), "first", "unsafe"},
		"min ISR":     {safe, config("min.insync.replicas", "1"), "first", "unsafe"},
		"elections":   {safe, config("unclean.leader.election.enable", "true"), "single/unclean-election", "lost"},
	} {
		t.Run(rule, func(t *testing.T) {
			t.Parallel()
			mustFind(t, testShop(t, c.habit, c.change, only(c.run)), c.kind)
		})
	}
}

func firesAndForgets(s *shop) {
	s.send = func(records []workload.Record) {
		s.answer(records, nil)
		s.produce(records)
	}
}

// lacksFlush leaves its client running, which would send the records after the close.
func lacksFlush(s *shop) {
	s.opts = append(s.opts, kgo.ProducerLinger(time.Millisecond))
	s.close = func() error { return nil }
}

func resendsLater(s *shop) {
	var resends sync.WaitGroup
	s.report = func(r workload.Record, err error) {
		if err == nil {
			s.to.Result(r.ID, nil)
			return
		}
		resends.Go(func() {
			time.Sleep(time.Second)
			s.produce([]workload.Record{r})
		})
	}
	s.close = func() error {
		resends.Wait()
		return s.client.Flush(s.ctx)
	}
}

func TestCorrectShopsPass(t *testing.T) {
	t.Parallel()
	withoutBrokers := only("late-brokers", "close-unconnected", "close-idle", "close-pending")
	for name, c := range map[string]struct {
		habit habit
		// sample has the runs that the habit bears on.
		sample, exceptions change
		says               string
	}{
		"asynchronous":       {safe, skip("flood", "long-life", "large-calls", "burst", "steady"), skip(), "the code did not end until the brokers returned"},
		"waits":              {waits, only("single/no-leader", "burst/leader-moves"), skip(), ""},
		"is slow":            {takes(7 * time.Second), only("single/pause", "flood"), skip(), ""},
		"holds a batch":      {holds(100), only("several", "after-refusal", "long-outage", "close-idle"), skip(), "the code held the records back"},
		"holds all":          {holds(workload.MaxVolume), only("single/pause", "late-brokers"), skip(), ""},
		"has a small queue":  {hasSmallQueue, only("flood/no-leader@2/2000", "close-after-burst/healthy/1000"), skip(), ""},
		"refuses to start":   {func(s *shop) { s.open = s.ping }, withoutBrokers, skip(), "did not start without brokers"},
		"waits to start":     {func(s *shop) { s.open = s.awaitBrokers }, withoutBrokers, skip(), ""},
		"closes in 29 s":     {closesIn(29 * time.Second), only("close-idle"), skip(), ""},
		"gives up":           {func(s *shop) { s.close = func() error { return s.flushFor(20 * time.Second) } }, withoutBrokers, skip(), "ended with an error"},
		"reports late":       {reportsAfterClose, only("close-at-once", "single/write-refused"), skip(), ""},
		"fires and forgets":  {firesAndForgets, only("close-in-accident", "close-pending"), skip("write-refused"), ""},
		"flushes on a timer": {holdsAndGivesUp, only("long-outage", "close-idle", "close-in-accident/no-leader"), skip(), ""},
		"has ids of its own": {addsOwnID, only("first"), skip(), ""},
		"is restarted":       {keepsItsError, only("after-refusal/write-refused@2/6"), accept("unrecovered"), ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if *whole {
				c.sample = skip()
			}
			r := testShop(t, c.habit, c.sample, c.exceptions)
			mustPass(t, r)
			mustSay(t, r, c.says)
		})
	}
}

func waits(s *shop) { takes(10 * time.Millisecond)(s) }

// takes waits for each call, and needs some time besides.
func takes(d time.Duration) habit {
	return func(s *shop) {
		s.send = func(records []workload.Record) {
			time.Sleep(d)
			s.produce(records)
			_ = s.client.Flush(s.ctx)
		}
	}
}

func holds(size int) habit {
	return func(s *shop) {
		var batch []workload.Record
		s.close = func() error {
			s.produce(batch)
			batch = nil
			return s.client.Flush(s.ctx)
		}
		s.send = func(records []workload.Record) {
			if batch = append(batch, records...); len(batch) >= size {
				_ = s.close()
			}
		}
	}
}

// holdsAndGivesUp sends its records every 9 s, and gives up on them after 20 s.
func holdsAndGivesUp(s *shop) {
	var flushes sync.WaitGroup
	previous := make(chan struct{})
	close(previous)
	s.send = func(records []workload.Record) {
		turn, done := previous, make(chan struct{})
		previous = done
		flushes.Go(func() {
			defer close(done)
			time.Sleep(9 * time.Second)
			<-turn
			for end := time.Now().Add(20 * time.Second); s.ping() != nil; time.Sleep(time.Second) {
				if time.Now().After(end) {
					s.answer(records, errShop)
					return
				}
			}
			s.produce(records)
		})
	}
	s.close = func() error {
		flushes.Wait()
		return s.client.Flush(s.ctx)
	}
}

func addsOwnID(s *shop) {
	s.send = func(records []workload.Record) {
		for i := range records {
			records[i].Key = "order-20260101"
		}
		s.produce(records)
	}
}

// losesItsSender queues all records after the first error, and sends them only in its close.
func losesItsSender(s *shop) {
	var hasFailed atomic.Bool
	var queue []workload.Record
	s.report = func(r workload.Record, err error) {
		hasFailed.CompareAndSwap(false, err != nil)
		s.to.Result(r.ID, err)
	}
	s.send = func(records []workload.Record) {
		if hasFailed.Load() {
			queue = append(queue, records...)
			return
		}
		s.produce(records)
	}
	s.close = func() error {
		s.produce(queue)
		return s.client.Flush(s.ctx)
	}
}

func failsSlowlyAfter(records int64) habit {
	return func(s *shop) {
		s.send = func(some []workload.Record) {
			if s.delivered.Load()+s.unanswered.Load() < records {
				s.produce(some)
				return
			}
			time.Sleep(3 * time.Second)
			s.answer(some, errShop)
		}
	}
}

func dropsWithoutBrokers(s *shop) {
	s.send = func(records []workload.Record) {
		if s.ping() == nil {
			s.produce(records)
		}
	}
}

func TestSlowFailuresEndTheRun(t *testing.T) {
	t.Parallel()
	r := testShop(t, failsSlowlyAfter(10), only("flood/no-leader@2/10000"))
	mustFind(t, r, "hung")
	mustSay(t, r, errShop.Error())
	if r.Took > 3*time.Minute {
		t.Errorf("the test has taken %v", r.Took)
	}
}

func hasSmallQueue(s *shop) { s.failsWhile(func() bool { return s.unanswered.Load() >= 100 }) }

func closesIn(d time.Duration) habit {
	return func(s *shop) {
		s.close = func() error {
			time.Sleep(d)
			return s.client.Flush(s.ctx)
		}
	}
}

// reportsAfterClose has a goroutine that passes on the results, and that its close does not wait for.
func reportsAfterClose(s *shop) {
	s.report = func(r workload.Record, err error) { time.AfterFunc(time.Second, func() { s.to.Result(r.ID, err) }) }
}

func TestFindingsLeadToTheirCause(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		habit   habit
		changes []change
		kind    audit.Kind
		says    []string
	}{
		"a hang in the first run": {
			func(s *shop) { s.send = func([]workload.Record) { s.hang() } }, nil, "hung",
			[]string{"the code was in producertest_test.(*shop).hang (shop_test.go:", "the first run went wrong", "can be a race"},
		},
		"a slow start": {
			func(s *shop) { s.open = func() error { s.hang(); return nil } }, nil, "hung", []string{"needs longer to start, raise --timeout"},
		},
		"a close of 31 s": {closesIn(31 * time.Second), []change{only("close-idle")}, "hung", []string{"did not close within 30s"}},
		"a panic in a start without brokers": {
			func(s *shop) {
				s.open = func() error {
					if s.ping() != nil {
						panic("no brokers")
					}
					return nil
				}
			},
			[]change{only("late-brokers")},
			"crashed",
			[]string{"Crashed: panic: no brokers", "verdicts_test.go:"},
		},
		"a result that never comes": {
			func(s *shop) {
				s.report = func(r workload.Record, err error) {
					if !strings.HasSuffix(r.ID, "2") {
						s.to.Result(r.ID, err)
					}
				}
			},
			[]change{only("first")},
			"hung",
			[]string{`never reported a result for "order-01000002"`},
		},
		"a loss behind an accepted error": {
			with(kgo.DisableIdempotentWrite(), kgo.RecordDeliveryTimeout(5*time.Second)),
			[]change{only("single/unnoticed-crash@2"), accept("undelivered")},
			"duplicated",
			[]string{"for 3s"},
		},
		"a sender that has died": {
			losesItsSender, []change{only("after-refusal/write-refused@2/6")}, "unrecovered", []string{"sends arrived before the code was closed"},
		},
		"a record that is dropped in an outage": {dropsWithoutBrokers, []change{only("long-outage")}, "lost", []string{"without a result for"}},
		"an error after a success":              {firesAndForgets, []change{only("single/write-refused@1")}, "lost", []string{"both success and an error for 1 record"}},
		"an error that ends the program": {
			func(s *shop) {
				s.report = func(r workload.Record, err error) {
					if err != nil {
						s.to.Ended(errShop)
					}
					s.to.Result(r.ID, err)
				}
			},
			[]change{only("after-refusal/write-refused@2/6")},
			"unrecovered",
			[]string{"ended before it was asked to close: the shop has failed", "does not end the program"},
		},
		"a flush that gives up": {flushesBriefly, []change{only("close-in-accident/no-leader")}, "lost", []string{"ended 3s after it was asked to close"}},
		"a gap": {
			safe,
			[]change{only("single/leader-moves"), declare(cluster.Topic{ReplicationFactor: 1}), accept("unsafe"), failOnUntested},
			"untested",
			[]string{"single/leader-moves@2, because the topic has only one replica"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := testShop(t, c.habit, c.changes...)
			mustFind(t, r, c.kind)
			mustSay(t, r, c.says...)
		})
	}
}

func failOnUntested(t *producertest.Test) { t.FailOn = []audit.Kind{"untested"} }

func TestCodeThatCannotBeTestedHasNoVerdict(t *testing.T) {
	t.Parallel()
	rewrite := func(change func(*workload.Record)) habit {
		return func(s *shop) {
			s.send = func(records []workload.Record) {
				for _, r := range records {
					id := r.ID
					change(&r)
					s.to.Result(id, s.client.ProduceSync(s.ctx, kgo.StringRecord(r.ID)).FirstErr())
				}
			}
		}
	}
	for says, h := range map[string]habit{
		"fails without faults: the shop has failed": func(s *shop) { s.open = func() error { return errShop } },
		"Let such a close return no error":          func(s *shop) { s.close = func() error { return errShop } },
		"reported no result for its 3 records":      func(s *shop) { s.report = func(workload.Record, error) {} },
		"all sends fail without faults":             func(s *shop) { s.failsWhile(func() bool { return true }) },
		"sent nothing to orders, but used payments": with(kgo.DefaultProduceTopic("payments"), kgo.AllowAutoTopicCreation()),
		"no record of orders contains its id":       rewrite(func(r *workload.Record) { r.ID = strings.ToUpper(r.ID) }),
		"If the code has an outbox or a spool":      rewrite(func(r *workload.Record) { r.ID = "order-01" + r.ID[len("order-01"):] }),
	} {
		t.Run(says, func(t *testing.T) {
			t.Parallel()
			r := testShop(t, h, only("first-calls"))
			if r.Err() == nil || !strings.Contains(r.Undecided, says) {
				t.Errorf("got %v, and:\n%s", r.Err(), r)
			}
		})
	}
}

func TestReplayMakesOnlyItsRunWithTheSameRecords(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"close-after-burst", "growing/sends"} {
		slowAndCareless := func(s *shop) {
			s.send = func(records []workload.Record) {
				time.Sleep(30 * time.Millisecond)
				if s.delivered.Load() < 5 {
					s.produce(records)
				}
				s.answer(records, nil)
			}
		}
		found := testShop(t, slowAndCareless, only(name))
		last := found.Runs[len(found.Runs)-1]
		replayed := testShop(t, safe, only(last.Findings[0].Replay))
		was, is := found.Workloads[len(found.Workloads)-1], replayed.Workloads[len(replayed.Workloads)-1]
		if len(replayed.Runs) != 2 || replayed.Runs[1].Name != last.Name || is.Records != was.Records {
			t.Errorf("the replay of\n%s\nis\n%s", found, replayed)
		}
	}
}

func TestSettingsSayWhoseTheyAre(t *testing.T) {
	t.Parallel()
	r := testShop(t, safe, only("several/no-leader"), declare(cluster.Topic{Partitions: 1, Configs: map[string]string{"min.insync.replicas": "2"}}), failOnUntested)
	mustPass(t, r)
	mustSay(t, r,
		"Your settings of orders: partitions=1, min.insync.replicas=2.",
		"minikafka chose: replication factor=3, unclean.leader.election.enable=false.",
		"Note: Your topic has one partition")
}

func TestAnotherTopicHidesNoDeadLeaderInSilence(t *testing.T) {
	t.Parallel()
	onEachBroker := func(t *producertest.Test) {
		t.Cluster.Topics = []cluster.Topic{{Name: "metrics", Partitions: 3, ReplicationFactor: 1}}
	}
	mustSay(t, testShop(t, safe, only("single/crash-before-write"), onEachBroker), "Not tested: the search for a new leader")
}

func TestSlowFirstSendHidesNoHangingClose(t *testing.T) {
	t.Parallel()
	var runs atomic.Int64
	slowInLaterRuns := func(s *shop) {
		needsBrokersToClose(true)(s)
		if runs.Add(1) > 1 {
			takes(20 * time.Second)(s)
		}
	}
	mustFind(t, testShop(t, slowInLaterRuns, only("close-idle")), "hung")
	mustSay(t, testShop(t, holds(100), only("close-idle")), "Not tested: the close with nothing left to send")
}

func TestPassNeedsTheTimeForEachRun(t *testing.T) {
	t.Parallel()
	runs := skipAllBut("late-brokers", "long-outage", "silent-lookup")
	inTurn := func(t *producertest.Test) { t.Parallel = 1 }
	took := testShop(t, waits, runs, inTurn).Took
	for _, left := range []time.Duration{time.Second, took / 4, took / 2, took - 3*time.Second} {
		r := testShop(t, waits, runs, inTurn, endsWithin(left))
		mustNotDecide(t, r, "Raise the -timeout of go test")
		if r.Took > left+time.Second {
			t.Errorf("the test has taken %v of %v", r.Took, left)
		}
	}
	generous := func(t *producertest.Test) { t.Timeout = time.Hour }
	mustPass(t, testShop(t, waits, runs, inTurn, generous, endsWithin(took+10*time.Second), failOnUntested))

	hangs := hangsAfter(func(e kgo.BrokerE2E) bool { return e.ReadErr != nil })
	mustNotDecide(t, testShop(t, hangs, only("single/crash-before-answer@2"), endsWithin(35*time.Second)), "the code may hang")
}

func TestWrongOptionsAreRefused(t *testing.T) {
	t.Parallel()
	for says, c := range map[string]change{
		`"burts" names no run`:               only("burts"),
		`"single/pause@2/9" names no run`:    only("single/pause@2/9"),
		`"flood/no-leader@2/0" names no run`: only("flood/no-leader@2/0"),
		`"power-cut" names no run`:           skip("power-cut"),
		"no run is left":                     func(t *producertest.Test) { t.Only, t.Skip = []string{"single"}, []string{"single"} },
		`name only the kind "lost"`:          accept("lost:logs"),
		`unknown kind of finding "slow"`:     accept("slow"),
		"cannot be negative":                 func(t *producertest.Test) { t.Timeout = -1 },
		"leave out the data directory":       func(t *producertest.Test) { t.Cluster.DataDir = "data" },
		"leave out the fixed ports":          func(t *producertest.Test) { t.Cluster.Listen = []string{"127.0.0.1:1"} },
	} {
		if _, err := tryShop(t, safe, c); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, want %q", err, says)
		}
	}
}

func TestTable(t *testing.T) {
	t.Parallel()
	for _, w := range workload.Table {
		for word := range strings.FieldsSeq(w.Runs) {
			kind, at, hasAccident := strings.Cut(word, "@")
			if _, err := scenario.Named(kind); hasAccident && err != nil {
				t.Error(err)
			}
			if !producertest.IsName(w.Name+"/"+word) || (at == "half" && w.Volume == nil) {
				t.Errorf("%s cannot have the run %s", w.Name, word)
			}
		}
	}
}
