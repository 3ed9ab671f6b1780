package producertest_test

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/internal/explore/workload"
)

// This file tests the advice for code that reports success before it sends, or that writes several events for one send.

// outbox reports success when it has stored a record. A relay sends the records later, and repeats those that fail.
type outbox struct{ isAwaited, ignoresErrors bool }

func (o outbox) habit(s *shop) {
	rows := make(chan []workload.Record, workload.OverQueue)
	var waiting atomic.Int64
	s.open = func() error {
		go func() {
			for notify.Sleep(s.ctx, 50*time.Millisecond) {
				if len(rows) > 0 {
					o.relay(s, <-rows)
					waiting.Add(-1)
				}
			}
		}()
		return nil
	}
	s.send = func(records []workload.Record) {
		waiting.Add(1)
		rows <- records
		s.answer(records, nil)
	}
	s.close = func() error {
		for o.isAwaited && waiting.Load() > 0 && s.ctx.Err() == nil {
			time.Sleep(time.Second)
		}
		return nil
	}
}

func (o outbox) relay(s *shop, records []workload.Record) {
	for s.ctx.Err() == nil && s.produceAndWait(records) != nil && !o.ignoresErrors {
		time.Sleep(20 * time.Second)
	}
}

func mustSayBefore(t *testing.T, r *producertest.Report, first, later string) {
	t.Helper()
	if before, _, _ := strings.Cut(r.String(), later); !strings.Contains(before, first) {
		t.Errorf("want %q before %q in:\n%s", first, later, r)
	}
}

func TestOutboxIsLedToAPassThatMeansSomething(t *testing.T) {
	t.Parallel()
	mustSayBefore(t, testShop(t, outbox{}.habit, only("close-at-once/try-1")), "an outbox", "a flush")
	mustSayBefore(t, testShop(t, outbox{}.habit, only("single/write-refused@3")), "an outbox", "--skip")
	// The relay had no time to repeat the refused record. The run without a fault comes first.
	r := testShop(t, outbox{}.habit, only("close-at-once/try-1", "close-in-accident/write-refused"))
	mustSay(t, r, "when    there is no fault", "also    Lost at a refusal", "fix     If your code keeps records in an outbox")
	mustOmit(t, r, "--skip")

	runs := only("close-at-once/try-1", "close-pending", "single/write-refused@3", "single/crash-before-replication")
	awaited := outbox{isAwaited: true}.habit
	mustPass(t, testShop(t, awaited, runs))
	mustFind(t, testShop(t, both(awaited, trustsLeader), runs), "lost")
	r = testShop(t, outbox{isAwaited: true, ignoresErrors: true}.habit, runs)
	mustFind(t, r, "lost")
	mustSayBefore(t, r, "remove each only after its send has succeeded", "--skip")
}

// writesTwoEvents gives the second event a value that may have the id too.
func writesTwoEvents(second func(id string) string) habit {
	return func(s *shop) {
		s.send = func(records []workload.Record) {
			for one := range slices.Chunk(records, 1) {
				other := []workload.Record{{Key: one[0].Key, ID: second(one[0].ID)}}
				s.report(one[0], errors.Join(s.produceAndWait(one), s.produceAndWait(other)))
			}
		}
	}
}

func TestTwoEventsAreLedToAPassThatMeansSomething(t *testing.T) {
	t.Parallel()
	runs := only("single")
	r := testShop(t, writesTwoEvents(func(id string) string { return "reserved " + id }), runs)
	mustSay(t, r, "fix     If your code writes several events")
	mustOmit(t, r, "--accept")

	oneID := writesTwoEvents(func(string) string { return "reserved" })
	mustPass(t, testShop(t, oneID, runs))
	ignoresErrors := func(s *shop) { s.report = func(r workload.Record, _ error) { s.to.Result(r.ID, nil) } }
	mustFind(t, testShop(t, both(oneID, ignoresErrors), only("single/write-refused")), "lost")
}

func TestErrorAtTheEndIsNamedWithALoss(t *testing.T) {
	t.Parallel()
	r := testShop(t, func(s *shop) {
		var failures error
		s.send = func(records []workload.Record) {
			s.answer(records, nil)
			failures = errors.Join(failures, s.produceAndWait(records))
		}
		s.close = func() error { return failures }
	}, only("single/write-refused@1"))
	mustSay(t, r, "though success was reported at first", "the code ended with an error: INVALID_RECORD")
	mustOmit(t, r, "no error")
}

func TestLossOfATransactionalWorkerIsBlamedOnItsClose(t *testing.T) {
	t.Parallel()
	r := testShop(t, func(s *shop) {
		checksItsCommits(s)
		transact := s.send
		var isClosed atomic.Bool
		previous := make(chan struct{})
		close(previous)
		s.send = func(records []workload.Record) {
			s.answer(records, nil)
			turn, done := previous, make(chan struct{})
			previous = done
			go func() {
				defer close(done)
				<-turn
				if !isClosed.Load() {
					transact(records)
				}
			}()
		}
		s.close = func() error {
			isClosed.Store(true)
			<-previous
			return nil
		}
	}, only("close-after-burst", "burst/leader-moves@half/20"))
	mustSay(t, r, "Workloads that failed: close-after-burst.")
}

func TestMergedFindingShowsEachError(t *testing.T) {
	t.Parallel()
	r := testShop(t, both(givesUpEarly, keepsItsError), only("after-refusal/write-refused@2/6", "long-outage"))
	mustSay(t, r, "FAIL: 1 finding", `the next send returned "the shop has failed"`, `The last error was "the shop has failed"`)
}
