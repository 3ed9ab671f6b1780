package producertest_test

import (
	"slices"
	"testing"
	"time"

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
