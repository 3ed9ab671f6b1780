package auditor

import "github.com/minikafka/minikafka/log"

// FollowLosses returns a function that returns the records of a topic which have been lost since its last call: a new leader
// lacks them although they were acknowledged, or a broker has not stored them and they had acks=0. It leaves out the
// batches that the journal has forgotten. A client may still send such a record again, so only a report can judge it.
func (l *Ledger) FollowLosses(topic string) (next func() []log.Record) {
	var attempts, events int64 // how many there were at the last call
	returned := map[int64]bool{}
	return func() (lost []log.Record) {
		if l == nil {
			return nil
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.journal.count == attempts && l.timeline.seq == events {
			return nil
		}
		attempts, events = l.journal.count, l.timeline.seq
		for a := range l.journal.all() {
			wasNeverStored := a.errorCode != 0 && a.first < 0 && !a.offsetUnknown
			isLost := a.countsAsDelivered() && (wasNeverStored || a.lost())
			if isLost && a.partition.topic == topic && a.hasBatch() && !returned[a.order] {
				returned[a.order] = true
				records, _ := log.Records(a.batch, maxDecodedBytes) // A batch that is too large is left out.
				lost = append(lost, records...)
			}
		}
		return lost
	}
}
