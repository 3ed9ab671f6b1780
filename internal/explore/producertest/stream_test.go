package producertest_test

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/internal/explore/workload"
)

// This file tests the workloads in which sends fail in the middle of a stream. A small volume keeps them quick.

const (
	outageInStream  = "steady-outage/down/20"
	refusalInStream = "steady-refusal/write-refused/20"
	noExpiry        = "no delivery timeout has expired"
)

// expiresAfter is not idempotent, because franz-go would then keep the batches that were in flight.
func expiresAfter(timeout time.Duration) habit {
	return with(kgo.RecordDeliveryTimeout(timeout), kgo.DisableIdempotentWrite())
}

// breaksWhenSeveralKeysWait fails all later sends once the records of two keys have waited for more than 31 s.
func breaksWhenSeveralKeysWait(s *shop) {
	var sentAt sync.Map
	var lastKey atomic.Value
	var isBroken atomic.Bool
	s.failsWhile(isBroken.Load)
	send := s.send
	s.send = func(records []workload.Record) {
		for _, r := range records {
			sentAt.Store(r.ID, time.Now())
		}
		send(records)
	}
	s.report = func(r workload.Record, err error) {
		if at, _ := sentAt.Load(r.ID); time.Since(at.(time.Time)) > 31*time.Second {
			if before := lastKey.Swap(r.Key); before != nil && before != r.Key {
				isBroken.Store(true)
			}
		}
		s.to.Result(r.ID, err)
	}
}

// ignoresLaterRefusals reports the refusals of one second, and calls later ones a success.
func ignoresLaterRefusals(s *shop) {
	var first atomic.Pointer[time.Time]
	s.report = func(r workload.Record, err error) {
		if errors.Is(err, kerr.InvalidRecord) {
			first.CompareAndSwap(nil, new(time.Now()))
			if time.Since(*first.Load()) > time.Second {
				err = nil
			}
		}
		s.to.Result(r.ID, err)
	}
}

func dropsWhatIsTooLarge(s *shop) {
	s.report = func(r workload.Record, err error) {
		if errors.Is(err, kerr.MessageTooLarge) {
			err = nil
		}
		s.to.Result(r.ID, err)
	}
}

func failsSingleSendsWithoutBrokers(s *shop) {
	s.send = func(records []workload.Record) {
		if len(records) == 1 && s.ping() != nil {
			s.answer(records, errShop)
			return
		}
		s.produce(records)
	}
}

func TestCrashInAStreamMeetsRequestsInFlight(t *testing.T) {
	t.Parallel()
	for _, linger := range []time.Duration{0, 3 * time.Second} {
		var unanswered atomic.Int64
		countUnanswered := requestHook(func(key int16, e kgo.BrokerE2E) {
			if key == kmsg.Produce.Int16() && e.ReadErr != nil {
				unanswered.Add(1)
			}
		})
		mustPass(t, testShop(t, with(kgo.ProducerLinger(linger), kgo.WithHooks(countUnanswered)), only(outageInStream), failOnUntested))
		if unanswered.Load() == 0 {
			t.Errorf("with a linger of %v, the crash has met no request", linger)
		}
	}
}

func TestPassSaysIfNoDeliveryTimeoutHasExpired(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		habit   habit
		other   change
		hasNote bool
	}{
		"no timeout":                    {safe, skip(), true},
		"a long timeout":                {expiresAfter(5 * time.Minute), skip(), true},
		"a full queue is no expiry":     {refusesBeyond(10), skip(), true},
		"a timeout of 31 s":             {expiresAfter(31 * time.Second), skip(), false},
		"another outage has failed one": {failsSingleSendsWithoutBrokers, only(outageInStream, "long-outage"), false},
		"errors are only logged":        {both(expiresAfter(31*time.Second), firesAndForgets), skip("write-refused"), false},
		"virtual time outlasts it":      {expiresAfter(9 * time.Minute), virtual, false},
		"virtual time has a limit":      {expiresAfter(11 * time.Minute), virtual, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := testShop(t, c.habit, only(outageInStream), failOnUntested, c.other)
			mustPass(t, r)
			if strings.Contains(r.String(), noExpiry) != c.hasNote {
				t.Errorf("want the note to be there: %t\n%s", c.hasNote, r)
			}
		})
	}
	mustSay(t, testShop(t, safe, only(outageInStream)), "a delivery timeout of 31 s. franz-go needs")
	mustOmit(t, testShop(t, ignoresErrorOfFirstSend, only(outageInStream, "single/write-refused@1")), noExpiry)
}

func TestVirtualOutageEndsWithTheFirstFailedSend(t *testing.T) {
	t.Parallel()
	breaks := func(s *shop) {
		expiresAfter(2 * time.Minute)(s)
		var hasExpired atomic.Bool
		s.failsWhile(hasExpired.Load)
		opened := time.Now()
		s.report = func(r workload.Record, err error) {
			if err != nil && time.Since(opened) > time.Minute { // The crash itself can fail a send too.
				hasExpired.Store(true)
			}
			s.to.Result(r.ID, err)
		}
	}
	mustPass(t, testShop(t, breaks, only(outageInStream)))
	r := testShop(t, breaks, only(outageInStream), virtual)
	mustFind(t, r, "unrecovered")
	mustSay(t, r, "are down for 2m")
	for _, skipped := range []string{"write-refused", "after-refusal"} { // Such code need not continue after a failed send.
		mustPass(t, testShop(t, breaks, only(outageInStream), virtual, skip(skipped)))
	}
}

func TestBackoffMayGrowWithAVirtualOutage(t *testing.T) {
	t.Parallel()
	doubles := func(s *shop) {
		expiresAfter(time.Second)(s)
		s.send = func(records []workload.Record) {
			for pause := time.Second; s.produceAndWait(records) != nil && s.ctx.Err() == nil; pause *= 2 {
				time.Sleep(pause)
			}
			s.answer(records, nil)
		}
	}
	mustPass(t, testShop(t, doubles, only(outageInStream), virtual))
}

func TestRefusalInAStreamHitsOnePartitionThatTheCodeUses(t *testing.T) {
	t.Parallel()
	hasOneKey := rearranges(func(records []workload.Record) {
		for i := range records {
			records[i].Key = "13"
		}
	})
	for want, h := range map[int]habit{1: hasOneKey, 2: safe} { // Each partition has two keys.
		var mu sync.Mutex
		refusedKeys := map[string]bool{}
		notesKeys := func(s *shop) {
			s.report = func(r workload.Record, err error) {
				mu.Lock()
				defer mu.Unlock()
				if err != nil {
					refusedKeys[r.Key] = true
				}
				s.to.Result(r.ID, err)
			}
		}
		mustPass(t, testShop(t, both(h, notesKeys), only("steady-refusal/too-large/20")))
		if len(refusedKeys) != want {
			t.Errorf("the keys %v were refused, want %d", refusedKeys, want)
		}
	}
}

func TestRefusalInAStreamRequiresErrorsButNoRecovery(t *testing.T) {
	t.Parallel()
	mustPass(t, testShop(t, keepsItsError, only(refusalInStream), failOnUntested))
	r := testShop(t, dropsWhatIsTooLarge, only("steady-refusal/too-large/20"))
	mustFind(t, r, "lost")
	mustSay(t, r, "one partition refuses all records with MESSAGE_TOO_LARGE")
	mustOmit(t, r, "smaller")
	mustFind(t, testShop(t, both(dropsWhatIsTooLarge, with(kgo.ProducerLinger(4*time.Second))), only("steady-refusal/too-large/20")), "lost")
}

func TestSkipsCoverTheStream(t *testing.T) {
	t.Parallel()
	for skipped, want := range map[string][]string{
		"long-outage":              {"steady-refusal/write-refused", "steady-refusal/too-large"},
		"down":                     {"steady-refusal/write-refused", "steady-refusal/too-large"},
		"crash-before-replication": {"steady-refusal/write-refused", "steady-refusal/too-large"},
		"write-refused":            {"steady-outage/down"},
		"steady":                   nil,
	} {
		var asked []string
		listsOnly := func(t *producertest.Test) {
			host := t.Host
			t.Host = func(s producertest.Stage, play producertest.Play) error {
				if s.IsNeeded {
					return host(s, play)
				}
				if strings.HasPrefix(s.Name, "steady-") {
					asked = append(asked, s.Name)
				}
				return nil
			}
		}
		testShop(t, waits, virtual, skip(skipped), listsOnly)
		if !slices.Equal(asked, want) {
			t.Errorf("a test that skips %s makes the runs %q, want %q", skipped, asked, want)
		}
	}
}
