package producertest_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/explore/workload"
)

func TestRulesThatNeedNoAccident(t *testing.T) {
	t.Parallel()
	scatters := with(kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	r := testShop(t, scatters, only("several/no-leader"))
	mustFind(t, r, "reordered")
	mustSay(t, r, "in several partitions")
	mustPass(t, testShop(t, scatters, only("several/no-leader"), accept("reordered"), failOnUntested))

	creates := func(s *shop) {
		s.open = func() error {
			_, _ = kadm.NewClient(s.client).CreateTopic(s.ctx, 1, 1, nil, "orders")
			return nil
		}
	}
	mustFind(t, testShop(t, creates, only("first")), "unsafe")
	mustPass(t, testShop(t, creates, only("first"), accept("unsafe"), failOnUntested))
}

func TestEventTimesAreNoReordering(t *testing.T) {
	t.Parallel()
	hasEventTimes := func(s *shop) {
		s.opts = append(s.opts, kgo.DisableIdempotentWrite())
		var age time.Duration
		s.send = func(records []workload.Record) {
			for _, r := range records {
				age += 15 * time.Second
				record := &kgo.Record{Key: []byte(r.Key), Value: []byte(r.ID), Timestamp: time.Now().Add(-age)}
				s.to.Result(r.ID, s.client.ProduceSync(s.ctx, record).FirstErr())
			}
		}
	}
	mustPass(t, testShop(t, hasEventTimes, only("single"), accept("duplicated")))
}
