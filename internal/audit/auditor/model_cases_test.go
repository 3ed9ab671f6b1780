package auditor

import (
	"fmt"
	"hash/crc32"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/server/audit"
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
					if wrong := newModel(s.history, r, map[audit.Kind]int{}).check(); len(wrong) > 0 {
						t.Errorf("with the bounds %+v, the report is wrong: %q\n%v", limits, wrong, r)
					}
				})
			}
		})
	}
}

// These generated histories are as rare, and too long for a script.
func TestModelOnRareNumbers(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		number   uint64
		checksum uint32
	}{
		"a late request hides an abandoned record":             {1371, 0xedb257ec},
		"a late request seems to be in another transaction":    {3874, 0xd12a6759},
		"a late request comes after the commit":                {40034971, 0x4a70d9ab},
		"a late request comes after a refused commit":          {80008039, 0x111e130b},
		"a late request has forgotten replacements":            {5597, 0xa2fead1e},
		"a late original comes between two resends":            {40039099, 0x2c73895f},
		"the original of an overtaking resend has had no room": {3876721721255037290, 0x9a3593be},
		"a forgotten copy is in an open transaction":           {1890, 0x8fd10fa7},
		"a resent batch is partly forgotten":                   {40004621, 0x6b634d9},
		"a resent batch is partly forgotten after a refusal":   {80028060, 0x3dde1ecb},
		"a duplicate reveals a copy without a response":        {40004209, 0x6629beef},
		"a retried batch returns with its leader":              {80027592, 0x9b361cd5},
		"a batch that was acknowledged twice returns":          {80000288, 0xd4f21044},
		"one of two copies without a response is deleted":      {120067476, 0xf72b26d7},
		"a settlement does not know an overtaking offset":      {40003653, 0x24b61312},
		"a settlement distrusts the timestamps":                {40054027, 0xeb943e},
		"a settlement has kept a record that is lost":          {120020552, 0x71b3defc},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := checkHistory(t, row.number, map[audit.Kind]int{}).checksum(); got != row.checksum {
				t.Errorf("history %d has the checksum %#x, want %#x: the generator has replaced it. Take new random numbers from a source "+
					"of their own. Or turn off the rule that this row needs, and let TestModel find another history", row.number, got, row.checksum)
			}
		})
	}
}

// checksum covers the settings of a history, what has happened to each record, and all batches that were ever stored.
func (h *history) checksum() uint32 {
	b := h.ledger.bounds
	text := fmt.Appendln(nil, h.ledger.Outside, h.retention, h.compaction, h.byCount,
		b.recentBytes, b.watchedBytes, b.keptBytes, b.textBytes, b.ranges, b.producers, b.transactional)
	for _, r := range h.records {
		p := r.producer
		text = fmt.Appendln(text, p.acks, p.library.KeepsTimestamps, p.library.ResendsCalls, r.key, r.conns, r.told, r.ending, r.readLate, r.copies)
	}
	for i := range byte(2 * simulatedTopics) {
		for _, stored := range h.logs[partitionOf(i/2, int32(i%2))].ever {
			text = append(text, stored.Raw...)
		}
	}
	return crc32.ChecksumIEEE(text)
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
		if r := h.ledger.Report(h); r.Count(audit.Reordered) != int64(len(earlier.records)) {
			t.Errorf("want %d reordered records:\n%v", len(earlier.records), r)
		}
	})
}
