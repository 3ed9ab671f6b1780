package transactions

import (
	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/server/internal/coordinator"
)

// abortRepeatedly aborts transactions that have exceeded their timeout
// (TransactionCoordinator.abortTimedOutTransactions).
func (s *Shard) abortRepeatedly() {
	s.ctx.Schedule("abort", s.config.AbortInterval, func() (coordinator.Outcome, error) {
		s.abortRepeatedly()
		// Each abort is an operation of its own: one may be stored and the next one not.
		for _, t := range s.List(s.timedOut) {
			s.ctx.Schedule("abort "+t.ID, 0, func() (coordinator.Outcome, error) { return s.abortIfTimedOut(t.ID), nil })
		}
		return coordinator.Outcome{}, nil
	})
}

func (s *Shard) timedOut(t *Transaction) bool {
	return t.State == Ongoing && !s.waiting(t.ID) && durations.AddMillis(t.Started, int64(t.TimeoutMs)) < s.nowMs()
}

func (s *Shard) abortIfTimedOut(id string) coordinator.Outcome {
	t, ok := s.ids.Get(id)
	if !ok || !s.timedOut(t) {
		return coordinator.Outcome{}
	}
	s.ctx.Logger().Info("a transaction timed out and is aborted", "transactionalID", id, "producerID", t.ProducerID)
	out := s.step(t, t.fenced(s.version(), s.nowMs()))
	done := out.Done
	out.Done = func(err error) {
		if err == nil && s.config.TimedOut != nil {
			s.config.TimedOut(t)
		}
		done(err)
	}
	return out
}

// expireRepeatedly deletes transactional ids that have not been used for long
// (TransactionStateManager.removeExpiredTransactionalIds).
func (s *Shard) expireRepeatedly() {
	s.ctx.Schedule("expire", s.config.ExpireInterval, func() (coordinator.Outcome, error) {
		s.expireRepeatedly()
		before := s.ctx.Now().Add(-s.config.Expiration).UnixMilli()
		out := coordinator.Outcome{Splits: true}
		for id, t := range s.ids.All() {
			if s.settled(t) && t.State != Ongoing && t.Updated <= before {
				out.Records = append(out.Records, coordinator.Record{Key: encodeKey(id)})
			}
		}
		return out, nil
	})
}
