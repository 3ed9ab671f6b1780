package producertest_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/base/notify"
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
	mustSay(t, r, "Note on the run flood/no-leader@2: It did not fill the queue, because the code was too slow")
	mustOmit(t, r, "Raise the -timeout")

	mustOmit(t, testShop(t, behindQueue(slowsDown(40*time.Millisecond), 1000, errShop), only("flood")), "too slow")
	mustFind(t, testShop(t, behindQueue(slowsDown(time.Hour), 1000, errShop), only("flood")), "hung")
}

func TestSteadyTellsASlowBacklogFromAHang(t *testing.T) {
	t.Parallel()
	runs := only("first", "steady/restarts/50")
	mustPass(t, testShop(t, slowsDown(time.Second), runs, failOnUntested))
	mustPass(t, testShop(t, behindQueue(slowsDown(time.Second), 1000, errShop), runs, failOnUntested))
	mustFind(t, testShop(t, slowsDown(time.Hour), runs), "hung")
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
