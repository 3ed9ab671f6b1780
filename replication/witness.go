package replication

import (
	"fmt"
	"slices"
	"sync"

	"github.com/minikafka/minikafka/log"
)

// Witness watches all replicas of a cluster, and reports a violated invariant at the step that
// violates it:
//   - An epoch has one leader, and logs have no holes.
//   - A leader's high watermark stands still while the ISR is below the minimum.
//   - Every replica that can be elected has all committed records.
//   - No replica truncates or resets its log below what is committed.
//   - A follower's high watermark passes only records that are committed.
//
// An unclean election, or the election of a replica that has lost unsynced data, ends what was
// committed before. Tests use the witness; all brokers of a cluster share one value. A nil Witness
// reports nothing.
type Witness struct {
	report func(string)

	mu         sync.Mutex
	partitions map[log.PartitionID]*witnessed
}

// witnessed is what the witness knows of one partition.
type witnessed struct {
	leaders map[int32]int32          // by epoch
	logs    map[int32]*log.Partition // by broker; that of a stopped broker stays as it was
	deleted int                      // how many of these brokers have deleted it

	partitionEpoch int32   // of the newest metadata
	electable      []int32 // its ISR and ELR
	// damaged are electable brokers that have restarted without some records. A leader may count
	// those as committed even later.
	damaged []int32

	// since is the leader epoch with which the history of committed records begins.
	since int32
	// committed is the highest high watermark since then. The log source has those records, and
	// was that of the leader in sourceEpoch.
	committed   int64
	source      *log.Partition
	sourceEpoch int32
}

// NewWitness returns a witness that calls report for each violation. report may be called
// on any goroutine, with locks held: it must not use the cluster.
func NewWitness(report func(violation string)) *Witness {
	return &Witness{report: report, partitions: map[log.PartitionID]*witnessed{}}
}

// with calls f with what is known of the replica's partition, unless w is nil.
func (w *Witness) with(r *Replica, f func(p *witnessed)) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	p := w.partitions[r.id]
	if p == nil {
		p = &witnessed{leaders: map[int32]int32{}, logs: map[int32]*log.Partition{}, since: -1}
		w.partitions[r.id] = p
	}
	f(p)
}

// deleted forgets a partition whose topic is deleted.
func (w *Witness) deleted(r *Replica) {
	w.with(r, func(p *witnessed) {
		p.deleted++
		if p.deleted >= len(p.logs) {
			delete(w.partitions, r.id)
		}
	})
}

func (w *Witness) violation(r *Replica, format string, args ...any) {
	w.report(r.name() + ": " + fmt.Sprintf(format, args...))
}

// assigned records metadata. It is called before the replica acts on it.
func (w *Witness) assigned(r *Replica, a Assignment) {
	w.with(r, func(p *witnessed) {
		if p.since < 0 || a.Unclean && a.LeaderEpoch > p.since {
			p.begin(a.LeaderEpoch)
		}
		if a.PartitionEpoch >= p.partitionEpoch {
			p.partitionEpoch, p.electable = a.PartitionEpoch, slices.Concat(a.ISR, a.ELR)
			p.damaged = slices.DeleteFunc(p.damaged, func(b int32) bool { return !slices.Contains(p.electable, b) })
			w.checkElectable(r, p)
		}
		broker := r.manager.Broker
		if old := p.logs[broker]; old != r.log {
			p.logs[broker] = r.log
			lost := !p.has(r.log, p.committed) || old != nil && !reaches(r.log, old, old.LogEndOffset())
			if lost && slices.Contains(p.electable, broker) {
				p.damaged = append(p.damaged, broker)
			}
		}
	})
}

// leads records the leader of an epoch. It is called before any follower hears of the epoch.
func (w *Witness) leads(r *Replica, epoch int32) {
	w.with(r, func(p *witnessed) {
		broker := r.manager.Broker
		if other, taken := p.leaders[epoch]; taken {
			w.violation(r, "epoch %d has two leaders, brokers %d and %d", epoch, other, broker)
		}
		p.leaders[epoch] = broker
		if epoch >= p.since && slices.Contains(p.damaged, broker) {
			p.begin(epoch)
		}
		p.commit(r.log, epoch, r.log.HighWatermark())
	})
}

// advancesLocked checks a leader's next high watermark. The caller holds the leader's mu.
func (w *Witness) advancesLocked(r *Replica, to int64) {
	w.with(r, func(p *witnessed) {
		if n, least := len(r.isr.committed), r.minISRLocked(); n < least {
			w.violation(r, "high watermark rises to %d with %d in-sync replicas of %d required", to, n, least)
		}
		p.commit(r.log, r.epoch, to)
		w.checkElectable(r, p)
	})
}

// followsLocked checks a follower's next high watermark. The caller holds the follower's mu.
func (w *Witness) followsLocked(r *Replica, to int64) {
	w.with(r, func(p *witnessed) {
		if r.epoch >= p.since && (to > p.committed || !p.has(r.log, to)) {
			w.violation(r, "the high watermark of broker %d rises to %d in epoch %d, over records that are not committed",
				r.manager.Broker, to, r.epoch)
		}
	})
}

// cuts checks a follower that is about to end its log at an offset, for the leader of an epoch.
func (w *Witness) cuts(r *Replica, epoch int32, end int64) {
	w.with(r, func(p *witnessed) {
		// A log from before this history may have other records. A leader that has been replaced
		// may lack those that were committed later.
		if p.source == nil || r.log.Term() < termOf(p.since) || epoch < p.sourceEpoch {
			return
		}
		first := max(end, p.source.LogStartOffset())
		if first < p.committed && p.has(r.log, first+1) && p.source.EpochAt(first) >= 0 {
			w.violation(r, "broker %d cuts its log from offset %d back to %d in epoch %d, though all below %d is committed",
				r.manager.Broker, r.log.LogEndOffset(), end, epoch, p.committed)
		}
	})
}

// hole reports that a replica was sent entries that do not follow its log.
func (w *Witness) hole(r *Replica, err error) {
	if w != nil {
		w.violation(r, "broker %d cannot continue its log: %v", r.manager.Broker, err)
	}
}

func (w *Witness) checkElectable(r *Replica, p *witnessed) {
	for _, b := range p.electable {
		if l := p.logs[b]; l != nil && !p.has(l, p.committed) && !slices.Contains(p.damaged, b) {
			w.violation(r, "broker %d can be elected, but lacks committed records below offset %d; its log ends at %d",
				b, p.committed, l.LogEndOffset())
			p.damaged = append(p.damaged, b) // once is enough
		}
	}
}

// begin starts a new history with a leader epoch.
func (p *witnessed) begin(epoch int32) {
	p.since, p.committed, p.source, p.damaged = epoch, 0, nil, nil
}

// commit records the high watermark of an epoch's leader.
func (p *witnessed) commit(l *log.Partition, epoch int32, highWatermark int64) {
	if epoch >= p.since && highWatermark >= p.committed {
		p.committed, p.source, p.sourceEpoch = highWatermark, l, max(p.sourceEpoch, epoch)
	}
}

// has reports whether a log has reached an offset with the committed records.
func (p *witnessed) has(l *log.Partition, end int64) bool {
	return p.source == nil || reaches(l, p.source, end)
}

// reaches reports whether a log has reached an offset with the records of another. Two logs with
// the same leader epoch at an offset are the same up to there; deleted records have no epoch.
func reaches(l, other *log.Partition, end int64) bool {
	got, want := l.EpochAt(end-1), other.EpochAt(end-1)
	return l.LogEndOffset() >= end && (got == want || got < 0 || want < 0)
}
