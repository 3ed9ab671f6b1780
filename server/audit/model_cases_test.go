package audit

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/advice"
)

// script is a history that a test writes: one idempotent producer sends one batch, perhaps several times.
type script struct {
	*history
	log      *simulatedLog
	producer *simulatedProducer
	batch    *pendingBatch
}

func newScript(limits bounds, proxy, transactional bool) *script {
	s := &script{history: newHistory(0, limits)}
	s.ledger.Outside = proxy
	s.faults = 0
	s.retention = false
	s.byCount = true
	s.log = s.logs[partitionOf(0, 0)]
	s.producer = &simulatedProducer{acks: -1, library: advice.Libraries["franz-go"], idempotent: true, transactional: transactional}
	s.restart(s.producer)
	s.nextBatch()
	return s
}

func (s *script) nextBatch() {
	s.batch = s.newBatch(s.producer, 0)
	for _, r := range s.batch.records {
		r.key = r.value
	}
}

func (s *script) acknowledge() {
	time.Sleep(time.Millisecond)
	s.send(s.producer, s.batch)
}

// Generated histories meet some of these cases only once in thousands.
func TestModelOnRareHistories(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		proxy, transactional, compaction bool
		happen                           func(s *script)
	}{
		"an open transaction meets no expectation": {transactional: true, happen: func(s *script) {
			s.acknowledge()
			s.nextBatch()
			s.acknowledge()
		}},
		"a transaction stays open because its commit is lost": {transactional: true, happen: func(s *script) {
			s.acknowledge()
			s.loseCommit(s.producer)
			for range 2 {
				s.nextBatch()
				s.acknowledge()
				s.endTransaction(s.producer, commitSucceeded)
			}
		}},
		"a refused commit loses its marker": {transactional: true, happen: func(s *script) {
			s.acknowledge()
			s.endTransaction(s.producer, commitRefused)
			s.elect(s.log, s.log.without(1))
		}},
		"a first copy returns, and is aborted and cleaned": {transactional: true, compaction: true, happen: func(s *script) {
			s.loseResponse(s.producer, s.batch, s.producer.exchange(s.log, s.batch))
			s.elect(s.log, nil)
			s.acknowledge()
			s.endTransaction(s.producer, commitSucceeded)
			s.elect(s.log, s.log.former)
			for _, end := range []ending{abortRequested, commitSucceeded} {
				s.nextBatch()
				s.acknowledge()
				s.endTransaction(s.producer, end)
			}
		}},
		"the last value of a key is aborted and cleaned, and an older one stays": {transactional: true, compaction: true, happen: func(s *script) {
			transact := func(key string, end ending) {
				s.batch.records[0].key = key
				s.acknowledge()
				s.endTransaction(s.producer, end)
				s.nextBatch()
			}
			for range 3 {
				transact("a", commitSucceeded)
			}
			s.elect(s.log, s.log.without(1))
			transact("b", abortRequested)
			transact("c", commitSucceeded)
		}},
		"a returning leader acknowledges its copy again, which is then lost": {happen: func(s *script) {
			s.acknowledge()
			s.elect(s.log, nil)
			s.acknowledge()
			s.elect(s.log, s.log.former)
			s.acknowledge()
			s.elect(s.log, nil)
		}},
		"a request ends after the commit": {proxy: true, transactional: true, happen: func(s *script) {
			late := s.producer.exchange(s.log, s.batch)
			late.Response = nil
			s.acknowledge()
			s.endTransaction(s.producer, commitSucceeded)
			s.ledger.Answer(late)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, limits := range []bounds{defaultBounds, twinBounds} {
				synctest.Test(t, func(t *testing.T) {
					s := newScript(limits, row.proxy, row.transactional)
					s.compaction = row.compaction
					row.happen(s)
					s.finish(t)
					r := s.ledger.Report(s)
					if wrong := newModel(s.history, r, map[Kind]int{}).check(); len(wrong) > 0 {
						t.Errorf("with the bounds %+v, the report is wrong: %q\n%v", limits, wrong, r)
					}
				})
			}
		})
	}
}

// These generated histories are as rare, and too long for a script. If the generator changes, search for new numbers.
func TestModelOnRareNumbers(t *testing.T) {
	t.Parallel()
	for name, number := range map[string]uint64{
		"a late request hides an abandoned record":             1371,
		"a late request seems to be in another transaction":    3874,
		"a late request comes after the commit":                40034971,
		"a late request comes after a refused commit":          80008039,
		"a late original comes between two resends":            40039099,
		"the original of an overtaking resend has had no room": 3876721721255037290,
		"a forgotten copy is in an open transaction":           1890,
		"a resent batch is partly forgotten":                   40004621,
		"a resent batch is partly forgotten after a refusal":   80028060,
		"a duplicate reveals a copy without a response":        40004209,
		"a retried batch returns with its leader":              80027592,
		"a batch that was acknowledged twice returns":          80000288,
		"one of two copies without a response is deleted":      120067476,
		"a settlement does not know an overtaking offset":      40003653,
		"a settlement distrusts the timestamps":                40054027,
		"a settlement has kept a record that is lost":          120020552,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			checkHistory(t, number, map[Kind]int{})
		})
	}
}

// platformatic sends later records as a new producer on the same connection, while an earlier one waits for its retry.
// All of them have the same timestamp.
func TestNewProducerIDOvertakesARetry(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := historyWithoutFaults()
		first := &simulatedProducer{clientID: "shop", acks: -1, idempotent: true, library: advice.Libraries["platformatic"]}
		h.restart(first)
		second := *first
		second.id = h.next()
		earlier, later := h.newBatch(first, 0), h.newBatch(&second, 0)

		refused := first.exchange(h.logs[partitionOf(0, 0)], earlier)
		refused.Response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode = kerr.NotEnoughReplicas.Code
		h.ledger.Answer(refused)
		h.send(&second, later)
		h.send(first, earlier)
		if r := h.ledger.Report(h); r.Count(Reordered) != int64(len(earlier.records)) {
			t.Errorf("want %d reordered records:\n%v", len(earlier.records), r)
		}
	})
}
