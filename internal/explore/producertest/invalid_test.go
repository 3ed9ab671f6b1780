package producertest_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/explore/workload"
)

// This file tests what is said of a batch that a broker refuses as invalid.

const invalidTimestamp = `broker refused a batch with INVALID_TIMESTAMP: "Timestamp `

// datesAhead gives the records of a call with at least that many a timestamp that brokers refuse.
func datesAhead(least int) habit {
	return func(s *shop) {
		s.send = func(records []workload.Record) {
			for _, r := range records {
				record := kgo.KeyStringRecord(r.Key, r.ID)
				if len(records) >= least {
					record.Timestamp = time.Now().AddDate(1, 0, 0)
				}
				s.report(r, s.client.ProduceSync(s.ctx, record).FirstErr())
			}
		}
	}
}

func TestInvalidBatchIsNamed(t *testing.T) {
	t.Parallel()
	ignoresErrors := func(s *shop) {
		datesAhead(3)(s)
		s.report = func(r workload.Record, _ error) { s.to.Result(r.ID, nil) }
	}
	const inFinding, remedy = "seen    a " + invalidTimestamp, "Correct what the broker names"
	for name, row := range map[string]struct {
		habit habit
		run   string
		says  []string
	}{
		"in an accident": {datesAhead(3), "several/leader-moves@8", []string{"Undelivered: ", "A batch was invalid", inFinding, remedy}},
		"in a pass":      {datesAhead(3), "growing/calls/22", []string{"PASS", "Note on the run growing/calls: Sends failed, and a " + invalidTimestamp}},
		"in a loss":      {ignoresErrors, "several/leader-moves@8", []string{"Lost: ", inFinding, remedy}},
		"in each send":   {datesAhead(1), "first", []string{"all sends fail without faults", invalidTimestamp}},
		"in a recovery":  {datesAhead(2), "long-outage", []string{"while a broker refuses batches as invalid", inFinding, remedy}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := testShop(t, row.habit, only(row.run))
			mustSay(t, r, row.says...)
			for _, wrong := range []string{"temporary", "Retry", "replace it", "--accept"} {
				mustOmit(t, r, wrong)
			}
		})
	}
}

func TestOtherRefusalsAreNoInvalidBatch(t *testing.T) {
	t.Parallel()
	mustOmit(t, testShop(t, keepsItsError, only("after-refusal/write-refused@2/6")), "refused a batch")
	mustOmit(t, testShop(t, safe, only("growing/calls/500"), config("max.message.bytes", "500")), "refused a batch")
}
