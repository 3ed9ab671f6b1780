package audit

import (
	"iter"
	"slices"
	"time"

	"github.com/minikafka/minikafka/log"
)

const (
	// inFlight is how many requests most clients have in flight at most.
	inFlight = 5
	// patience is the shortest time after which a client is believed to stop waiting for an answer.
	patience = 200 * time.Millisecond
	// An event casts doubt on the acknowledgements of the last moment, among so many batches.
	moment      = time.Second
	momentTries = 1 << 10
	// tryBytes is what a try costs in memory, without its batch.
	tryBytes = 320
)

// link is a connection of a client.
type link struct {
	broker int32
	// failed has the first batch of each partition that failed and has not come again.
	failed  map[*account]*failure
	readers map[*account]*reader
}

type linkKey struct {
	broker  int32
	address string
}

// failure is a failed batch, with the number of batches that followed it.
type failure struct {
	crc       uint32
	following int
}

// try is a batch that has reached a broker.
type try struct {
	account           *account
	who               *Producer
	link              *link
	txn               *transaction // nil without one
	batch             log.Batch
	arrived, answered time.Time
	number            int64 // in the order of the answers

	// epoch and first are where it was stored; first is -1 if it was not, or if it is unplaced.
	epoch int32
	first int64
	end   int64 // of the log, when it was answered
	// unplaced is set if only the log knows whether it was stored, duplicate if the broker took it
	// for an earlier batch, and forged if a fault has answered it.
	unplaced, duplicate, forged bool

	outcome int16    // the error code that its producer got, or noAnswer
	why     string   // a sentence about a failure, which causes complete
	events  []Event  // of the failure
	failure *failure // unless it is behind another one

	// A client may send an acknowledged batch again if it was in flight behind one that failed, or
	// if it was shaken: its connection ended, or its leader changed, a moment after the answer.
	// shaken is the earliest time at which that resend can come.
	behind *failure
	shaken time.Time
	// wary is set if it came soon after trouble, or was made before it, and so may be a resend.
	wary      bool
	forgotten bool
}

func (t *try) count() int64 { return int64(max(t.batch.NumRecords, 0)) }
func (t *try) last() int64  { return t.first + t.count() - 1 }
func (t *try) size() int    { return len(t.batch.Raw) + tryBytes }

// told reports whether the producer can count the batch as delivered.
func (t *try) told() bool { return t.outcome == 0 || t.who.Acks == 0 }

// eventful reports whether more than an ordinary acknowledgement has happened to the batch.
func (t *try) eventful() bool {
	return t.outcome != 0 || t.unplaced || t.duplicate || t.behind != nil || !t.shaken.IsZero() || t.wary
}

// live reports whether a timestamp can be the time at which the client made the record.
func (t *try) live(stampMs int64) bool {
	age := t.arrived.Sub(time.UnixMilli(stampMs))
	return age > -moment && age < 5*time.Minute
}

// overdue reports whether the client may have stopped waiting for the answer by some time.
func (t *try) overdue(at time.Time) bool {
	stamp := t.batch.MaxTimestamp
	return at.Sub(t.arrived) >= patience || t.live(stamp) && at.Sub(time.UnixMilli(stamp)) >= patience
}

// journal has the latest tries, and the eventful ones among those before. The logs have the rest.
type journal struct {
	recent, kept           []*try
	recentBytes, keptBytes int
	count                  int64
	overflowed             bool // a failed try was forgotten
}

func (j *journal) add(t *try) {
	j.count++
	t.number = j.count
	j.recent = append(j.recent, t)
	for j.recentBytes += t.size(); j.recentBytes > recentBytes && len(j.recent) > 1; {
		old := j.recent[0]
		j.recent[0], j.recent = nil, j.recent[1:]
		j.recentBytes -= old.size()
		j.retire(old)
	}
}

// retire keeps a try that is no longer recent, or forgets it. Half of the room is for failures and losses.
func (j *journal) retire(t *try) {
	failed := t.outcome != 0 || t.txn.failed() || t.first >= 0 && t.last() >= t.account.reach(t.epoch)
	keep := failed && j.keptBytes < keptBytes || t.eventful() && j.keptBytes < keptBytes/2
	if t.forgotten = !keep; t.forgotten {
		t.account.forgotAt = t.answered
		j.overflowed = j.overflowed || failed
		if t.txn != nil {
			t.txn.forgotten = true
		}
		return
	}
	t.batch.Raw = slices.Clone(t.batch.Raw) // without the rest of its request
	j.kept = append(j.kept, t)
	j.keptBytes += t.size()
}

// all returns the tries, the newest first.
func (j *journal) all() iter.Seq[*try] {
	return func(yield func(*try) bool) {
		for _, tries := range [][]*try{j.recent, j.kept} {
			for _, t := range slices.Backward(tries) {
				if !yield(t) {
					return
				}
			}
		}
	}
}

// latest returns the tries of the last moments, the newest first.
func (j *journal) latest(within time.Duration) iter.Seq[*try] {
	return func(yield func(*try) bool) {
		since := time.Now().Add(-within)
		for _, t := range slices.Backward(j.recent[max(0, len(j.recent)-momentTries):]) {
			if t.answered.Before(since) || !yield(t) {
				return
			}
		}
	}
}

// shake notes that the client may send the batch again from some time on.
func (t *try) shake(from time.Time) {
	if t.shaken.IsZero() || from.Before(t.shaken) {
		t.shaken = from
	}
}

// link returns the connection of an exchange.
func (l *Ledger) link(x *Exchange) *link {
	key := linkKey{x.Broker, x.Address}
	if l.links[key] == nil {
		l.links[key] = &link{broker: x.Broker, failed: map[*account]*failure{}, readers: map[*account]*reader{}}
	}
	return l.links[key]
}

// follow notes the next try of the connection.
func (k *link) follow(t *try) {
	f := k.failed[t.account]
	switch {
	case f != nil && f.crc != t.batch.CRC && f.following < inFlight:
		f.following++
		t.behind = f
	case t.outcome != 0:
		t.failure = &failure{crc: t.batch.CRC}
		k.failed[t.account] = t.failure
	case f != nil:
		delete(k.failed, t.account)
	}
}

// Closed records the end of a connection. It is orderly if the client has closed it, and had read all answers.
func (l *Ledger) Closed(broker int32, address string, orderly bool) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	key, now := linkKey{broker, address}, time.Now()
	k := l.links[key]
	if k == nil {
		return
	}
	for t := range l.journal.latest(5 * moment) {
		switch {
		case t.link != k:
		case !orderly:
			t.shake(t.answered)
			t.account.troubled = now
		case !t.who.library().resendsCalls && t.overdue(now): // it may have timed out just before it read the answer
			t.shake(t.arrived.Add(max(patience, now.Sub(t.arrived)-moment)))
		}
	}
	k.failed, k.readers = nil, nil
	delete(l.links, key)
}
