package audit

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/interference"
	"github.com/minikafka/minikafka/log"
)

// partitionLedger is what is known of a partition.
type partitionLedger struct {
	topic    string
	id       log.PartitionID
	leader   Leadership // the newest
	cause    cause      // of the newest change of leaders
	isr      Event      // its latest change
	settings Settings
	// compacted is set if its cleanup.policy ever had compact. deleteRetention is the shortest since then.
	compacted       bool
	deleteRetention time.Duration
	// producerExpiration is the shortest producer.id.expiration.ms so far, or 0 if it is not known.
	producerExpiration time.Duration
	// epochEnds are the offsets from which on the log lacks what earlier leaders wrote, by their epochs.
	epochEnds map[int32]int64
	// acked are the acknowledged records that the newest leader had when it began, or has
	// written since. lost are the others.
	acked        []offsetRange
	lost         []loss
	start        int64 // the log start, as consumers were told
	end          int64 // after the last offset that is known
	readers      []*reader
	groups       map[string]*progress
	lastFailover time.Time // the latest change of leaders while it had records
	// leaderGone is when its leader last went down, and leaderBack when it had one again.
	leaderGone, leaderBack time.Time
	// lastObstruction is when a fault of its replicas last held up a request.
	lastObstruction time.Time
	// forgotAt is the time of the latest attempt that was forgotten, forgotReads the end of what forgotten readers have read.
	forgotAt    time.Time
	forgotReads int64
	// shared is set if the log may have records that the ledger has not seen.
	shared bool
}

// offsetRange is a range of offsets that were acknowledged.
type offsetRange struct {
	epoch       int32
	first, last int64
	count       int64        // fewer than the offsets if there are gaps
	producer    *Producer    // nil if they were several
	conn        *connection  // nil if it is not known
	txn         *transaction // nil without one
	since       time.Time    // the first acknowledgement
}

// cut returns the parts of a range before and from an offset.
func (r offsetRange) cut(at int64) (before, after offsetRange) {
	before, after = r, r
	before.last = min(r.last, at-1)
	after.first = max(r.first, at)
	if size := before.last - before.first + 1; size < before.count {
		before.count = max(size, 0)
	}
	after.count = min(r.count-before.count, after.last-after.first+1)
	return before, after
}

func (r offsetRange) empty() bool { return r.first > r.last }

// appendRanges appends the ranges or losses that are not empty.
func appendRanges[R interface{ empty() bool }](all []R, more ...R) []R {
	return append(all, slices.DeleteFunc(more, R.empty)...)
}

// loss is a range that is in the log no more.
type loss struct {
	offsetRange
	cause cause
	kind  Kind // in a report
}

// cause is what a change of leaders was about.
type cause struct {
	at       time.Time
	text     string  // completes "lost, because"
	events   []Event // that it blames
	unclean  bool
	outside  bool      // nobody knows whether it was unclean
	powerCut time.Time // the last one until then
}

// powerCut returns when a replica of a partition last lost records in a power cut, or the zero time.
func (l *Ledger) powerCut(id log.PartitionID) time.Time {
	return l.interference.Latest(interference.PowerCut, interference.Partition(id))
}

// explain says why there is a new leader, and what that means for records that it lacks.
func (l *Ledger) explain(p *partitionLedger, s *Leadership) cause {
	was := p.leader.Broker
	// Kafka also calls it unclean if the only replica returns after a power cut.
	c := cause{at: time.Now(), unclean: s.Unclean && was != s.Broker, outside: l.Outside, powerCut: l.powerCut(p.id)}
	lostPower := !c.powerCut.IsZero() && !c.powerCut.Before(p.cause.at)
	old := l.nodes[was]
	if old.Time.Before(p.cause.at) {
		old = outage{} // before it led
	}
	c.events = []Event{old.Event}
	switch {
	case c.unclean:
		c.text = fmt.Sprintf("broker %d was elected leader though it was not in sync (unclean election)", s.Broker)
		if lostPower {
			c.text = fmt.Sprintf("after a power cut, broker %d was elected leader without what it had not synced (unclean election)", s.Broker)
		}
		if old.Seq > 0 {
			c.text = fmt.Sprintf("broker %d %s, and %s", was, old.Text, c.text)
		}
	case was == s.Broker && (lostPower || l.Outside):
		c.text = fmt.Sprintf("broker %d has lost what was not synced to its disk", was)
	case was == s.Broker:
		c.text = fmt.Sprintf("broker %d restarted without the records", was)
	case old.Seq > 0:
		c.text = fmt.Sprintf("broker %d %s before broker %d, the next leader, had a copy", was, old.Text, s.Broker)
	default:
		c.text = fmt.Sprintf("broker %d became leader instead of broker %d before it had a copy", s.Broker, was)
	}
	return c
}

// acknowledge records that a producer was told that a batch is stored.
func (p *partitionLedger) acknowledge(l *Ledger, r offsetRange) {
	l.count(p, r.producer, r.count)
	p.end = max(p.end, r.last+1)
	if r.epoch < p.leader.Epoch {
		// A late response of an earlier leader.
		var gone offsetRange
		r, gone = r.cut(p.epochEnd(r.epoch))
		p.lose(gone)
		if r.empty() {
			return
		}
	}
	if n := len(p.acked); n > 0 {
		last := &p.acked[n-1]
		adjacent := last.epoch == r.epoch && last.last+1 == r.first
		if adjacent && last.producer == r.producer && last.txn == r.txn {
			last.last = r.last
			last.count += r.count
			return
		}
	}
	if len(p.acked) >= rangesKept {
		p.merge(l)
	}
	p.acked = append(p.acked, r)
}

// adopt takes over the committed records of a data directory. Nobody knows their producers.
func (p *partitionLedger) adopt(l *Ledger, h *History) {
	p.shared = p.shared || h.End > 0
	for i, e := range h.Epochs {
		end := h.Committed
		if i+1 < len(h.Epochs) {
			end = min(end, h.Epochs[i+1].Offset)
		}
		if first := max(e.Offset, h.Start); first < end {
			producer := l.producer(Producer{Acks: -1, ID: -1})
			p.acked = append(p.acked, offsetRange{epoch: e.Epoch, first: first, last: end - 1, count: end - first, producer: producer, since: p.cause.at})
		}
	}
}

// merge joins the older half of the ranges. One of several producers belongs to none of them, and transactions that
// are not committed are forgotten.
func (p *partitionLedger) merge(l *Ledger) {
	l.merged = true
	slices.SortFunc(p.acked, byOffset)
	half := len(p.acked) / 2
	merged := p.acked[:0]
	for _, r := range p.acked[:half] {
		switch n := len(merged); {
		case r.txn.uncommitted():
		case n == 0 || merged[n-1].epoch != r.epoch:
			merged = append(merged, r)
		default:
			last := &merged[n-1]
			last.last = max(last.last, r.last)
			last.count += r.count
			last.conn = nil
			if last.producer == nil || r.producer == nil || last.producer.identity() != r.producer.identity() {
				last.producer = nil
			}
		}
	}
	p.acked = append(merged, p.acked[half:]...)
}

// changeLeader notes the next leader. What was lost stays so when the log start passes it, and returns only with a leader
// that has it. Groups can go back, and read the records that get the lost offsets next.
func (p *partitionLedger) changeLeader(next Leadership) {
	h := &next.Log
	for epoch, old := range p.epochEnds {
		now := h.epochEnd(epoch)
		// A higher end counts only if the log really has the epoch, and not because its start has moved.
		inLog := now > h.Start && epoch >= h.Epochs[0].Epoch
		if now < old || inLog {
			p.epochEnds[epoch] = now
		}
	}
	if p.leader.Epoch >= 0 {
		if p.epochEnds == nil {
			p.epochEnds = map[int32]int64{}
		}
		p.epochEnds[p.leader.Epoch] = h.epochEnd(p.leader.Epoch)
	}
	p.leader = next
	for _, g := range p.groups {
		g.latest.offset = min(g.latest.offset, h.End)
		g.explained = min(g.explained, h.End)
	}
}

// epochEnd returns the first offset from which on the log lacks what the leader of an epoch has written.
func (p *partitionLedger) epochEnd(epoch int32) int64 {
	if epoch >= p.leader.Epoch {
		return math.MaxInt64
	}
	if reach, known := p.epochEnds[epoch]; known {
		return reach
	}
	return p.leader.Log.epochEnd(epoch)
}

func byOffset(a, b offsetRange) int {
	return cmp.Or(cmp.Compare(a.epoch, b.epoch), cmp.Compare(a.first, b.first))
}

// check compares the ledger with the log of a new leader, which follows that of the previous epoch.
func (p *partitionLedger) check(l *Ledger, previous int32) {
	acked := p.resolveDoubtful(l, previous)
	p.acked = nil
	for _, r := range acked {
		kept, gone := r.cut(p.epochEnd(r.epoch))
		p.acked = appendRanges(p.acked, kept)
		p.lose(gone)
	}
	lost := p.lost
	p.lost = nil
	for _, x := range lost {
		// An earlier leader may have returned with records that others lacked.
		found, gone := x.cut(p.epochEnd(x.epoch))
		x.offsetRange = gone
		p.acked = appendRanges(p.acked, found)
		p.lost = appendRanges(p.lost, x)
	}
	p.end = p.leader.Log.End
}

// resolveDoubtful returns the acknowledged ranges, with the doubtful ones in the new epoch.
func (p *partitionLedger) resolveDoubtful(l *Ledger, previous int32) []offsetRange {
	doubtful := p.leader.Doubtful
	if doubtful[1] == 0 {
		return p.acked
	}
	for a := range l.journal.all() {
		inDoubt := a.first >= max(doubtful[0], p.epochEnd(previous)) && a.first < doubtful[1]
		if a.partition == p && a.epoch == previous && inDoubt {
			a.epoch = p.leader.Epoch
		}
	}
	var out []offsetRange
	for _, r := range p.acked {
		before, rest := r.cut(max(doubtful[0], p.leader.Log.epochEnd(r.epoch)))
		moved, after := rest.cut(doubtful[1])
		if moved.empty() {
			out = append(out, r)
			continue
		}
		moved.epoch = p.leader.Epoch
		out = appendRanges(out, before, moved, after)
	}
	return out
}

func (p *partitionLedger) lose(r offsetRange) {
	p.lost = appendRanges(p.lost, loss{offsetRange: r, cause: p.cause})
}

// retract takes back an acknowledgement that did not arrive.
func (l *Ledger) retract(a *attempt) {
	p := a.partition
	a.errorCode = noResponse
	l.recordFailure(a)
	if a.forgotten {
		l.journal.retire(a)
	}
	for other := range l.journal.all() {
		sameOffsets := other.partition == p && other.epoch == a.epoch && other.first == a.first
		if sameOffsets && other.errorCode == 0 {
			return // another attempt of it was acknowledged
		}
	}
	if j := slices.IndexFunc(p.acked, func(r offsetRange) bool { return r.has(a) }); j >= 0 {
		before, after := l.without(p.acked[j], a)
		p.acked = slices.Replace(p.acked, j, j+1, before, after)
		p.acked = slices.DeleteFunc(p.acked, offsetRange.empty)
	}
	if j := slices.IndexFunc(p.lost, func(x loss) bool { return x.has(a) }); j >= 0 {
		before, after := p.lost[j], p.lost[j]
		before.offsetRange, after.offsetRange = l.without(p.lost[j].offsetRange, a)
		p.lost = slices.Replace(p.lost, j, j+1, before, after)
		p.lost = slices.DeleteFunc(p.lost, loss.empty)
	}
}

// has reports whether a batch is in the range.
func (r *offsetRange) has(a *attempt) bool {
	return r.epoch == a.epoch && a.first >= r.first && a.last() <= r.last
}

// without returns the parts of a range before and after a batch that was not acknowledged.
func (l *Ledger) without(r offsetRange, a *attempt) (before, after offsetRange) {
	before, rest := r.cut(a.first)
	_, after = rest.cut(a.last() + 1)
	l.count(a.partition, a.producer, before.count+after.count-r.count)
	return before, after
}
