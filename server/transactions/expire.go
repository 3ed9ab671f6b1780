package transactions

import "github.com/minikafka/minikafka/server/coordinator"

// abortRepeatedly aborts transactions that have exceeded their timeout
// (TransactionCoordinator.abortTimedOutTransactions).
func (s *Shard) abortRepeatedly() {
	s.ctx.Schedule("abort", s.config.AbortInterval, func() (coordinator.Outcome, error) {
		s.abortRepeatedly()
		now := s.nowMs()
		var out coordinator.Outcome
		var dones []func(error)
		late := s.List(func(t *Transaction) bool {
			return t.State == Ongoing && !s.waiting(t.ID) && t.Started+int64(t.TimeoutMs) < now
		})
		for _, t := range late {
			s.ctx.Logger().Info("a transaction timed out and is aborted", "transactionalID", t.ID, "producerID", t.ProducerID)
			one := s.step(t, t.fenced(s.version(), now))
			out.Records, out.Applied = append(out.Records, one.Records...), true
			dones = append(dones, one.Done)
		}
		out.Splits = true
		out.Done = func(err error) {
			for _, done := range dones {
				done(err)
			}
		}
		return out, nil
	})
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
