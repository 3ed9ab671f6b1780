package audit

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/log"
)

// Logs are the partitions as their leaders have them now.
type Logs interface {
	// Partitions returns the number of partitions of a topic, 0 if it was deleted.
	Partitions(topic log.TopicID) int32
	// Read calls fn for the batches of the log that are not of aborted transactions, from the
	// first record on that is not older than since. Batches that are not replicated yet, and
	// those of open transactions, are among them.
	Read(id log.PartitionID, since time.Time, fn func(*log.Batch) error) error
	// Scan calls fn for all committed batches from an offset on, also those of aborted
	// transactions and their markers. All that is missing between start and end was lost. It
	// fails if the log is changed meanwhile, or if a marker may still come.
	Scan(id log.PartitionID, from int64, fn func(*log.Batch)) (start, end int64, err error)
	// Committed are the offsets of a consumer group, as far as its coordinator is known.
	Committed(group string) map[log.PartitionID]int64
}

// Report compares the books with the logs.
func (l *Ledger) Report(logs Logs) *Report {
	if l == nil {
		return &Report{From: time.Now(), To: time.Now(), Limits: []string{"The audit was turned off."}}
	}
	r, searches, limits := l.open(logs)
	for _, s := range searches {
		s.run(logs, &limits)
		s.keep(r)
		r.Findings = append(r.Findings, s.findings()...)
	}
	r.Limits = limits
	r.Findings = append(r.Findings, l.promises(logs)...)
	r.Findings = join(r.Findings)
	return r
}

// open makes the part of the report that needs no logs, and says what to look for in them.
func (l *Ledger) open(logs Logs) (*Report, []*search, []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := &Report{
		From: l.from, To: time.Now(), Acknowledged: l.acknowledged,
		Findings: slices.Clone(l.broken), Timeline: l.timeline.since(0),
	}
	var searches []*search
	byTopic := map[log.TopicID]*search{}
	for _, p := range l.partitions {
		count := logs.Partitions(p.id.Topic)
		if count == 0 {
			continue // deleted on purpose
		}
		r.Findings = append(r.Findings, p.losses()...)
		if len(p.unsure.records) == 0 {
			continue
		}
		s := byTopic[p.id.Topic]
		if s == nil {
			s = &search{ledger: l, topic: p.id.Topic, name: p.topic, count: count, parts: map[int32]*searched{}, equals: map[uint64]*equals{}}
			byTopic[p.id.Topic] = s
			searches = append(searches, s)
		}
		s.add(p)
	}
	r.Findings = append(r.Findings, l.consumed()...)
	return r, searches, l.limits.list()
}

// losses are the findings about acknowledged records that are gone.
func (p *account) losses() []Finding {
	var out []Finding
	for _, x := range p.lost {
		if x.txn != nil && !x.txn.committed {
			continue
		}
		read, rest := x.cut(p.readTo(&x.run))
		for i, r := range []run{read, rest} {
			if r.empty() || r.count == 0 {
				continue
			}
			f := Finding{
				Kind: Lost, Topic: p.topic, Partition: p.id.Partition, First: r.first, Last: r.last, Count: r.count,
				Producer: r.who, Cause: x.cause.text, Time: x.cause.at,
			}
			f.Records = slices.DeleteFunc(slices.Clone(x.records), func(rec Record) bool { return rec.Offset < r.first || rec.Offset > r.last })
			if i == 0 {
				f.Kind = ReadThenLost
			}
			x.cause.judge(&f, &r)
			out = append(out, f)
		}
	}
	return out
}

// readTo is the offset up to which a consumer has read a run.
func (p *account) readTo(r *run) int64 {
	to := r.first
	for _, c := range p.readers {
		for _, s := range c.spans {
			if s.epoch == r.epoch && s.from <= r.last && s.to > r.first {
				to = max(to, min(s.to, r.last+1))
			}
		}
	}
	return to
}

// judge decides whether Kafka permits a loss, and how to prevent it.
func (c *cause) judge(f *Finding, r *run) {
	const synced = "flush.messages=1, or brokers that do not lose power at the same time"
	all := r.who.Acks == -1
	power := !c.powerCut.Before(r.since)
	clean := "unclean.leader.election.enable=false"
	if power {
		clean += ", and " + synced // if all have lost it, the last known leader leads all the same
	}
	switch {
	case c.unclean && all:
		f.Remedy = clean
	case c.unclean:
		f.Remedy = replicated + ", and " + clean
	case power && (all || f.Kind == ReadThenLost):
		f.Cause = "the power failed before the records were synced to disk"
		f.Remedy = synced
	case c.outside && (all || f.Kind == ReadThenLost):
		f.Cause = c.text + ", which was an unclean election, or a power cut"
		f.Remedy = clean + ", and " + synced
	case all || f.Kind == ReadThenLost:
		f.Kind = BrokenPromise
		f.Cause = "an in-sync replica lacked records that were committed: " + c.text
	default:
		f.Remedy = replicated
	}
}

// consumed are the findings about consumer groups.
func (l *Ledger) consumed() []Finding {
	var out []Finding
	for id, g := range l.groups {
		for at, committed := range g.committed {
			p := l.partitions[at]
			var sent, from int64 = 0, math.MaxInt64
			var spans []span
			for client := range g.clients {
				if r := p.readers[client]; r != nil {
					spans = append(spans, r.spans...)
					from = min(from, r.from)
					sent += r.sent
				}
			}
			f := Finding{Topic: p.topic, Partition: at.Partition, Group: id, Time: committed.at}
			distinct := int64(0)
			for _, s := range union(slices.Clone(spans)) {
				distinct += s.to - s.from
			}
			if f.Count = sent - distinct; f.Count > 0 && !l.shared(id, g, at) {
				f.Kind = Redelivered
				f.First, f.Last = repeated(spans)
				f.Records = l.contents(p, &f)
				f.Cause = "a member read again from the last committed offset, as after a rebalance or a crash"
				out = append(out, f)
			}
			if f.First, f.Last, f.Count = p.unread(spans, max(from, p.start), committed.offset); f.Count > 0 {
				f.Kind, f.Records = Skipped, l.contents(p, &f)
				f.Cause = "the group has committed a later offset, but none of its members was sent these records"
				other := func(s span) bool { return s.from <= f.First && f.First < s.to }
				later := func(s span) bool { return s.from > f.Last }
				if slices.ContainsFunc(spans, other) {
					f.Cause = "a member had read other records at these offsets, which were lost, and did not go back"
				} else if g.first[at].offset > f.Last && slices.ContainsFunc(spans, later) {
					f.Cause = "the group had no committed offset, so a member began at the end of the log"
					f.Remedy = "auto.offset.reset=earliest"
					f.Time = g.first[at].at
				}
				out = append(out, f)
			}
		}
	}
	return out
}

// contents returns the first records of a finding, if it is about all records between its
// offsets.
func (l *Ledger) contents(p *account, f *Finding) []Record {
	var out []Record
	for _, r := range p.acked {
		_, r = r.cut(f.First)
		if r, _ = r.cut(f.Last + 1); !r.empty() && f.Count > f.Last-f.First {
			out = append(out, l.recent.records(p.id, &r)...)
		}
	}
	return out[:min(len(out), recordsShown)]
}

// shared reports whether another group has a client with the same id that reads the
// partition. Then nobody knows who was sent what.
func (l *Ledger) shared(id string, g *group, at log.PartitionID) bool {
	for other, o := range l.groups {
		if _, reads := o.committed[at]; other == id || !reads {
			continue
		}
		for client := range o.clients {
			if g.clients[client] {
				return true
			}
		}
	}
	return false
}

// unread returns the first and the last offset of a range that is in none of the spans, and
// how many there are.
func (p *account) unread(spans []span, from, to int64) (first, last, count int64) {
	var have []span
	for _, s := range spans {
		// What was read of an earlier leader's log counts if it is still there.
		if s.to = min(s.to, p.reach(s.epoch)); s.from < s.to {
			have = append(have, span{0, s.from, s.to})
		}
	}
	first = -1
	gap := func(a, b int64) {
		if a < b {
			if first < 0 {
				first = a
			}
			last = b - 1
			count += b - a
		}
	}
	for _, s := range union(have) {
		gap(from, min(s.from, to))
		from = max(from, s.to)
	}
	gap(from, to)
	return first, last, count
}

// reach is [History.reach] of the newest leader.
func (p *account) reach(epoch int32) int64 {
	if epoch >= p.leader.Epoch {
		return math.MaxInt64
	}
	return p.leader.Log.reach(epoch)
}

// join sorts the findings, and joins those that differ only in their records.
func join(all []Finding) []Finding {
	type key struct {
		kind         Kind
		topic, group string
		partition    int32
		producer     Producer
		cause        string
	}
	for i := range all {
		all[i].Cause = strings.ToUpper(all[i].Cause[:1]) + all[i].Cause[1:]
	}
	first := map[key]*Finding{}
	slices.SortStableFunc(all, func(a, b Finding) int {
		return cmp.Or(
			cmp.Compare(slices.Index(Kinds(), a.Kind), slices.Index(Kinds(), b.Kind)),
			cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.First, b.First),
		)
	})
	order := []*Finding{}
	for _, f := range all {
		k := key{kind: f.Kind, topic: f.Topic, group: f.Group, partition: f.Partition, cause: f.Cause}
		if f.Producer != nil {
			k.producer = *f.Producer
			k.producer.Address = "" // it changes when a producer connects again
		}
		known := first[k]
		if known == nil {
			first[k] = &f
			order = append(order, &f)
			continue
		}
		known.Last = max(known.Last, f.Last)
		known.Count += f.Count
		known.Records = append(known.Records, f.Records[:min(len(f.Records), recordsShown-len(known.Records))]...)
		if f.Time.Before(known.Time) {
			known.Time = f.Time
		}
	}
	out := make([]Finding, len(order))
	for i, f := range order {
		out[i] = *f
	}
	return out
}
