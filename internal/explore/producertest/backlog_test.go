package producertest_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/internal/explore/workload"
)

// slowsDown sends its first 100 records quickly, as a rate limit with a burst does. Each later one waits for some time.
func slowsDown(wait time.Duration) habit {
	return func(s *shop) {
		sends := 0
		s.send = func(records []workload.Record) {
			for one := range slices.Chunk(records, 1) {
				pause := 20 * time.Millisecond
				if sends++; sends > 100 {
					pause = wait
				}
				if !notify.Sleep(s.ctx, pause) {
					return
				}
				s.answer(one, s.produceAndWait(one))
			}
		}
	}
}

func TestFloodGivesUpASlowBacklog(t *testing.T) {
	t.Parallel()
	r := testShop(t, behindQueue(slowsDown(time.Second), 1000, errShop), only("flood"), endsWithin(3*time.Minute), failOnUntested)
	mustPass(t, r)
	mustSay(t, r, "the later steps of the run flood/no-leader@2, because the code was too slow")
	mustOmit(t, r, "Raise the -timeout")

	mustOmit(t, testShop(t, behindQueue(slowsDown(40*time.Millisecond), 1000, errShop), only("flood")), "too slow")
	mustFind(t, testShop(t, behindQueue(slowsDown(time.Hour), 1000, errShop), only("flood")), "hung")
}

func TestSteadyTellsASlowBacklogFromAHang(t *testing.T) {
	t.Parallel()
	runs, deadline := only("first", "steady/restarts/50"), endsWithin(54*time.Second)

	r := testShop(t, slowsDown(time.Second), runs, deadline)
	mustPass(t, r)
	mustOmit(t, r, "too slow")

	r = testShop(t, behindQueue(slowsDown(time.Second), 1000, errShop), runs, deadline, failOnUntested)
	mustPass(t, r)
	mustSay(t, r, "Not tested: the run steady/restarts, because the code was too slow", "Raise the -timeout")

	mustSay(t, testShop(t, slowsDown(time.Hour), runs, deadline), "No verdict", "the code may hang")
}

// The queue is only filled if the run can also be repeated. The first deadline is that of -timeout 90s.
func TestRateLimitPassesWithAnyDeadline(t *testing.T) {
	t.Parallel()
	for seconds, why := range map[int]string{81: "the -timeout", 95: "the -timeout", 101: "the code was too slow"} {
		deadline := endsWithin(time.Duration(seconds) * time.Second)
		r := testShop(t, behindQueue(slowsDown(time.Second), 1000, errShop), only("flood"), deadline, failOnUntested)
		mustPass(t, r)
		mustSay(t, r, "the later steps of the run flood/no-leader@2, because "+why)
	}
}

// Most runs end sooner than the test must expect, and those that go test leaves out take no time.
func TestStepsNeedOnlyTheirOwnTime(t *testing.T) {
	t.Parallel()
	makesOnly := func(run string) change {
		return func(test *producertest.Test) {
			test.Parallel = 1
			host := test.Host
			test.Host = func(s producertest.Stage, play producertest.Play) error {
				if !s.IsNeeded && s.Name != run {
					return nil
				}
				return host(s, play)
			}
		}
	}
	slowPool := func(s *shop) {
		with(kgo.ProducerLinger(50 * time.Millisecond))(s)
		hasPool(4, time.Hour)(s)
	}
	deadline := endsWithin(9 * time.Minute)
	mustFind(t, testShop(t, slowPool, makesOnly("after-refusal/write-refused@2"), deadline), "unrecovered")
	mustFind(t, testShop(t, hasSlowWorker(100, nil), makesOnly("flood/no-leader@2"), deadline), "lost")
}

func TestAccidentsOfABurstReachASmallQueue(t *testing.T) {
	t.Parallel()
	for _, queue := range []int64{1, 10, 300} {
		small := func(s *shop) {
			with(kgo.ProducerLinger(100 * time.Millisecond))(s)
			refusesBeyond(queue)(s)
		}
		careless := func(s *shop) {
			small(s)
			with(kgo.DisableIdempotentWrite())(s)
		}
		for _, run := range []string{"burst/crash-before-answer@half/2000", "large-calls/crash-before-answer@half/2000"} {
			mustPass(t, testShop(t, small, only(run), failOnUntested))
			mustFind(t, testShop(t, careless, only(run)), "duplicated")
		}
	}
}
