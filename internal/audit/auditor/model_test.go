package auditor

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/audit"
)

// The audit agrees with the specification about generated histories, with and without Sent, with the usual bounds and with tiny ones.
// The package comment says what this leaves out.
func TestModel(t *testing.T) {
	t.Parallel()
	const historiesPerSeed = 40
	for _, s := range seed.Several(t, 1) {
		t.Run(fmt.Sprint("MINIKAFKA_SEED=", s), func(t *testing.T) {
			t.Parallel()
			agreed := map[audit.Kind]int{}
			for i := range uint64(seed.Sample(historiesPerSeed)) {
				checkHistory(t, s*historiesPerSeed+i, agreed)
			}
			t.Logf("the audit has rightly named these numbers of records: %v", agreed)
			if len(agreed) < len(specification)/2 {
				t.Error("the histories have too few kinds of findings")
			}
		})
	}
}

// checkHistory compares both reports of a history with the truth, and with each other. It counts the right findings.
func checkHistory(t *testing.T, number uint64, agreed map[audit.Kind]int) (h *history) {
	t.Helper()
	check := func(name string, limits bounds) (r *audit.Report) {
		var withSent *audit.Report
		synctest.Test(t, func(t *testing.T) {
			h = runHistory(t, number, limits)
			r = h.ledger.Report(h)
			withSent = h.reportWithSent()
		})
		m := newModel(h, r, agreed)
		for _, wrong := range slices.Concat(m.check(), m.checkSent(withSent)) {
			t.Errorf("history %d with %s bounds: %s (proxy: %t, retention: %t, compaction: %t, not judged: %q)",
				number, name, wrong, h.ledger.Outside, h.retention, h.compaction, r.Unjudged)
		}
		return r
	}
	large, small := check("the usual", defaultBounds), check("tiny", tinyBounds(number))
	h.dropRightGuesses(small, large)
	if wrong := difference(small, large); wrong != "" {
		t.Errorf("history %d: a ledger with tiny bounds %s (not judged: %q)", number, wrong, small.Unjudged)
	}
	return h
}

// dropRightGuesses removes a kind of findings about equal records from both reports if the small one has more of them, and the
// history has at least as many. Both reports can only guess which of these records are resends.
func (h *history) dropRightGuesses(small, large *audit.Report) {
	topic := topicName(equalTopic)
	for _, kind := range []audit.Kind{audit.Duplicated, audit.Abandoned, audit.UnknownStored} {
		truth := int64(0)
		for _, r := range h.records {
			if r.producer.topic == equalTopic && specification[kind](r.fate) {
				truth++
			}
		}
		if guess := small.Only(topic).Count(kind); large.Only(topic).Count(kind) < guess && guess <= truth {
			isOfKind := func(f audit.Finding) bool { return f.Kind == kind && f.Topic == topic }
			small.Findings = slices.DeleteFunc(small.Findings, isOfKind)
			large.Findings = slices.DeleteFunc(large.Findings, isOfKind)
		}
	}
}

const unbounded = 1 << 28

// tinyBounds makes some of the bounds so small that a few batches reach them.
func tinyBounds(seed uint64) bounds {
	r := rand.New(rand.NewPCG(seed, 1))
	return bounds{
		recentBytes:   pick(r, 1, 4_000, 20_000),
		watchedBytes:  pick(r, 0, 10_000, unbounded),
		keptBytes:     pick(r, 5_000, unbounded, unbounded),
		textBytes:     pick(r, 0, unbounded),
		ranges:        pick(r, 1, unbounded),
		producers:     pick(r, 1, unbounded),
		transactional: pick(r, 1, unbounded),
	}
}

// circumstances decide what an audit can know of a record.
type circumstances struct {
	// stored is how often any leader has stored it.
	stored int
	// calledEarly is set if its call of Sent came before its first request.
	calledEarly bool
	// unstable is set if a copy at or after the last stable offset is committed, but its producer does not know that.
	unstable bool
	// readLate is set if a paused broker has read one of its requests after later ones.
	readLate bool
	// commitLost is set if it is in a transaction whose commit has got no response.
	commitLost bool
	// wrongMarker is set if a copy has lost its marker, and the next one has the other outcome.
	wrongMarker bool
	// superseded is set if the log has a later record with its key, which its producer has committed, or no marker aborts.
	superseded bool
	// overtakenOnItsConnection is set if one of its own connections has stored a record that has overtaken it.
	overtakenOnItsConnection bool
}

// model compares a report with the truth.
type model struct {
	*history
	report *audit.Report
	agreed map[audit.Kind]int
	// totals are the counts of those kinds that count offsets, of which a record can have several.
	totals map[kindInTopic]int64
	// gone counts by topic the delivered copies that are not in the log, even if their records have others.
	gone map[string]int64
}

// newModel completes the fates of the records from the logs.
func newModel(h *history, r *audit.Report, agreed map[audit.Kind]int) *model {
	m := &model{history: h, report: r, agreed: agreed, totals: map[kindInTopic]int64{}, gone: maps.Clone(h.dropped)}
	for _, l := range h.logs {
		m.findCopies(l)
		m.findUnstable(l)
		for _, b := range l.ever {
			m.followBatch(l, b)
		}
	}
	for _, r := range h.records {
		m.totals[kindInTopic{audit.Extra, topicName(r.producer.topic)}] += int64(max(r.copies-r.expected, 0))
	}
	return m
}

func (m *model) findCopies(l *simulatedLog) {
	ofProducer, ofConnection := map[*simulatedProducer]int64{}, map[simulatedConn]int64{} // the highest serials so far
	byKey := map[string][]*simulatedRecord{}                                              // those that are not superseded yet
	for i, b := range l.batches {
		commit, abort := l.marker(i)
		for _, r := range b.records {
			if !abort || b.committed() {
				for _, earlier := range byKey[r.key] {
					earlier.superseded = true
				}
				delete(byKey, r.key)
			}
			byKey[r.key] = append(byKey[r.key], r)
			switch {
			case !b.committed() && commit:
				r.leaked = r.leaked || b.BaseOffset >= l.Log.Start
				r.leaks++
				r.wrongMarker = true
			case !b.committed():
			case abort:
				r.wrongMarker = true
				m.gone[l.Topic]++
			case r.copies > 0:
				r.copies++
			default:
				r.copies = 1
				r.overtaken = ofProducer[r.producer] > r.serial
				r.overtakenOnItsConnection = slices.ContainsFunc(r.conns, func(c simulatedConn) bool { return ofConnection[c] > r.serial })
				ofProducer[r.producer] = max(ofProducer[r.producer], r.serial)
				ofConnection[b.conn] = max(ofConnection[b.conn], r.serial)
			}
		}
	}
}

func (m *model) findUnstable(l *simulatedLog) {
	stable := m.Stable(l.ID)
	for i, b := range l.batches {
		commit, _ := l.marker(i)
		unknownCommit := (b.committed() && !b.acknowledged) || (!b.committed() && commit)
		if b.txn != nil && b.BaseOffset >= stable && unknownCommit {
			for _, r := range b.records {
				r.unstable = true
			}
		}
	}
}

// followBatch notes what elections and the group have done with a batch.
func (m *model) followBatch(l *simulatedLog, b *simulatedBatch) {
	inLog := slices.Contains(l.batches, b)
	if !inLog && b.acknowledged && b.committed() {
		m.gone[l.Topic] += int64(b.NumRecords)
	}
	for i, fetches := range b.fetches {
		passed := inLog && fetches == 0 && l.group != nil && b.BaseOffset+int64(i) < min(l.group.committed, m.knownEnd(l))
		if passed {
			m.totals[kindInTopic{audit.Skipped, l.Topic}]++
		}
		m.totals[kindInTopic{audit.Redelivered, l.Topic}] += int64(max(fetches-1, 0))
		if !b.Control() {
			r := b.records[i]
			r.stored++
			r.fetches = max(r.fetches, fetches)
			r.passed = r.passed || passed
		}
	}
}

// knownEnd returns how far responses and elections have shown a log to reach. The audit calls no later offset skipped.
func (m *model) knownEnd(l *simulatedLog) int64 {
	for _, b := range slices.Backward(l.batches) {
		if b.LeaderEpoch < l.Epoch || b.acknowledged || b.answered || b.end() <= l.group.highWatermark {
			return b.end()
		}
	}
	return 0
}

// demands says whether the report must have a finding for a record, and whether it may. Both are what the specification
// says, except in the cases that docs/reference/AUDIT.md lists.
func (m *model) demands(kind audit.Kind, r *simulatedRecord) (must, may bool) {
	holds := specification[kind](r.fate)
	isGone := r.isLost() || r.isReadThenLost()
	isLoss := kind == audit.Lost || kind == audit.ReadThenLost
	switch {
	case m.hidesMarker(r) && slices.Contains([]audit.Kind{audit.Lost, audit.ReadThenLost, audit.AbortedRead}, kind):
		return false, holds || (isLoss && isGone)
	case m.hidesMarker(r) && (kind == audit.Missing || kind == audit.Extra):
		return false, true
	case isLoss && r.fetches > 0 && (r.stored > 1 || r.wrongMarker): // It is one of the two kinds. See checkLosses.
		return false, isGone
	case kind == audit.Abandoned && r.commitLost: // The log does not show whether the coordinator will still write its marker.
		return false, holds
	case kind == audit.Reordered && !r.overtakenOnItsConnection: // Two connections may be two producers.
		return false, holds
	case kind == audit.Reordered && r.readLate: // Only its timestamp shows when it was sent, and the application may have chosen that.
		return false, holds
	}
	return holds, holds
}

// hidesMarker reports whether a record has a wrong marker that the audit need not notice. A proxy sees no markers, and
// in a compacted topic only the last value of a key matters.
func (m *model) hidesMarker(r *simulatedRecord) bool {
	return r.wrongMarker && (m.ledger.Outside || (m.compaction && r.superseded))
}

// check returns all that is wrong with the report.
func (m *model) check() (wrong []string) {
	for _, f := range m.report.Find(audit.BrokenPromise, audit.Unavailable) {
		wrong = append(wrong, fmt.Sprintf("it invents %s records in %s: %s", f.Kind, f.Topic, f.Cause))
	}
	if seesAll := m.ledger.bounds == defaultBounds && !m.retention && !m.compaction; seesAll {
		for _, n := range m.report.Basis.Notes {
			if n.Hides != nil && n.Topic != topicName(equalTopic) {
				return append(wrong, "it has no reason not to judge "+n.Topic)
			}
		}
	}
	for topic := range byte(equalTopic) {
		records := slices.DeleteFunc(slices.Clone(m.records), func(r *simulatedRecord) bool { return r.producer.topic != topic })
		for kind := range specification {
			wrong = append(wrong, m.checkKind(kindInTopic{kind, topicName(topic)}, records))
		}
		wrong = append(wrong, m.checkLosses(topicName(topic), records))
	}
	return slices.DeleteFunc(wrong, func(text string) bool { return text == "" })
}

// checkKind says what is wrong with the findings of one kind in one topic, or returns "".
func (m *model) checkKind(what kindInTopic, records []*simulatedRecord) string {
	named := map[string]bool{}
	var count, unnamed int64
	for _, f := range m.report.Only(what.topic).Find(what.kind) {
		count += f.Count
		unnamed += f.Count - int64(len(f.All))
		for _, r := range f.All {
			named[r.Value] = true
		}
	}
	mayLack, mayAdd := mayCountFewer(m.report, what), mayCountMore(m.report, what)
	var least, most int64
	for _, r := range records {
		must, may := m.demands(what.kind, r)
		switch {
		case named[r.value] && !may && !mayAdd:
			return fmt.Sprintf("it invents that %s in %s is %s: %+v %+v", r.value, what.topic, what.kind, r.fate, r.circumstances)
		case must && !named[r.value] && unnamed == 0 && !mayLack:
			return fmt.Sprintf("it misses that %s in %s is %s: %+v %+v", r.value, what.topic, what.kind, r.fate, r.circumstances)
		case must && named[r.value]:
			m.agreed[what.kind]++
		}
		if must {
			least++
		}
		if may && what.kind == audit.AbortedRead {
			most += r.leaks // Consumers get each copy.
		} else if may {
			most++
		}
	}
	if total, countsOffsets := m.totals[what]; countsOffsets {
		undecided := most - least
		least, most = total-undecided, total+undecided
	}
	if (count < least && !mayLack) || (count > most && !mayAdd) {
		return fmt.Sprintf("it counts %d %s records in %s, want %d to %d", count, what.kind, what.topic, least, most)
	}
	return ""
}

// checkLosses checks what no "Not judged" excuses: each loss of an offset counts, and only offsets that are gone.
func (m *model) checkLosses(topic string, records []*simulatedRecord) string {
	least := int64(0)
	for _, r := range records {
		excused := m.hidesMarker(r) || (r.wrongMarker && omitsKind(m.report, audit.Lost, topic))
		if (r.isLost() || r.isReadThenLost()) && !excused {
			least++
		}
	}
	if count := m.report.Only(topic).Count(audit.Lost, audit.ReadThenLost); count < least || count > m.gone[topic] {
		return fmt.Sprintf("it counts %d losses in %s, want %d to %d", count, topic, least, m.gone[topic])
	}
	return ""
}
