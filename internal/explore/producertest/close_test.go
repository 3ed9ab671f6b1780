package producertest_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/explore/workload"
)

// closesAfter holds its records back. Its close sends them, waits for some time, and then fails those that are left.
func closesAfter(limit time.Duration) habit {
	return func(s *shop) {
		var batch []workload.Record
		s.send = func(records []workload.Record) { batch = append(batch, records...) }
		s.close = func() error {
			s.produce(batch)
			err := s.flushFor(limit)
			s.client.Close()
			return err
		}
	}
}

func reportsOnlySuccess(s *shop) {
	s.report = func(r workload.Record, err error) {
		if err == nil {
			s.to.Result(r.ID, nil)
		}
	}
}

func hasOwnErrors(s *shop) {
	s.report = func(r workload.Record, err error) {
		if err != nil {
			err = errShop
		}
		s.to.Result(r.ID, err)
	}
}

func TestSendsThatACloseFailsAreBlamedOnIt(t *testing.T) {
	t.Parallel()
	const closing, retries = "If closing the producer fails the records", "Retry for 30 s"
	quick, slow := closesAfter(time.Second), closesAfter(5*time.Second)
	timesOut := with(kgo.RecordDeliveryTimeout(3*time.Second), kgo.DisableIdempotentWrite())
	for name, c := range map[string]struct {
		habit       habit
		says, omits string
	}{
		"the close returns the only error":     {both(quick, reportsOnlySuccess), closing, retries},
		"a slow close returns the only error":  {both(slow, reportsOnlySuccess), closing, retries},
		"each record gets an error":            {both(quick, hasOwnErrors), closing, retries},
		"the errors name a slow close":         {slow, closing, retries},
		"sends time out while the close waits": {both(timesOut, holds(100)), retries, closing},
		"sends time out before the close":      {timesOut, retries, "closing the producer"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := testShop(t, c.habit, only("single/no-leader"))
			mustFind(t, r, "undelivered")
			mustSay(t, r, c.says, "A safe config")
			mustOmit(t, r, c.omits)
		})
	}
}
