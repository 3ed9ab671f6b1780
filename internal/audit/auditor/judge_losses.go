package auditor

import (
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/reads"
	"github.com/minikafka/minikafka/server/audit"
)

// losses returns the acknowledged records that are gone, with those apart that a consumer has read.
func (p *partitionLedger) losses() (all []loss) {
	if len(p.lost) == 0 {
		return nil
	}
	spans := p.reads.Spans()
	for _, x := range p.lost {
		if !x.txn.uncommitted() {
			all = appendRanges(all, x.split(spans)...)
		}
	}
	return all
}

// split divides a loss into the parts that were read and the others. The spans are sorted, and do not overlap.
func (x loss) split(spans []reads.Span) (parts []loss) {
	rest := x.offsetRange
	for _, s := range spans {
		if s.Epoch != x.epoch || s.To <= rest.first {
			continue
		}
		var unread, read offsetRange
		unread, rest = rest.cut(s.From)
		read, rest = rest.cut(s.To)
		parts = append(parts,
			loss{offsetRange: unread, cause: x.cause, kind: audit.Lost, wasReadable: true},
			loss{offsetRange: read, cause: x.cause, kind: audit.ReadThenLost, wasReadable: true})
	}
	// The leaders between its own and the one that lacks it had it in their logs, before their own records. That is uncertain
	// for a late acknowledgement, so it only decides the remedy for a power cut, and never shows a broken promise.
	ofLaterLeader := func(s reads.Span) bool { return x.epoch < s.Epoch && s.Epoch < x.cause.epoch }
	wasReadable := !x.cause.powerCut.Before(x.since) && slices.ContainsFunc(spans, ofLaterLeader)
	return append(parts, loss{offsetRange: rest, cause: x.cause, kind: audit.Lost, wasReadable: wasReadable})
}

// survivingEnd is [partitionLedger.epochEnd], or for a partition without a leader that of its best replica.
func (p *partitionEvidence) survivingEnd(epoch int32) int64 {
	if p.copies == nil {
		return p.epochEnd(epoch)
	}
	return min(p.epochEnd(epoch), p.bestReplicaEnd(epoch, true))
}

// bestReplicaEnd is the best [History.epochEnd] of the running replicas, or of stopped ones too.
func (p *partitionEvidence) bestReplicaEnd(epoch int32, stopped bool) (reach int64) {
	for _, c := range p.copies {
		if stopped || !c.Stopped {
			reach = max(reach, c.Log.epochEnd(epoch))
		}
	}
	return reach
}

// inspect judges a partition that has no leader by its replicas. down is the latest outage of its last leader.
func (e *evidence) inspect(p *partitionEvidence, down outage, powerCut time.Time) {
	files, ok := e.logs.(Files)
	if !ok || len(p.acked)+len(p.attempts) == 0 || !e.exists(p) {
		return
	}
	copies, err := files.Copies(p.id)
	p.copies = copies
	if err != nil {
		e.report.omit(p.topic, needReplicas, basis.PartitionText(p.topic, p.id.Partition), err.Error())
	}
	if p.copies == nil {
		return
	}
	gone := cause{at: down.Time, events: []audit.Event{p.leaderEnd.Event}, outside: true, powerCut: powerCut, text: "no replica has the records"}
	stopped := gone
	stopped.text = "the partition has no leader, and only stopped brokers have the records"
	for _, r := range p.acked {
		kept, lost := r.cut(p.bestReplicaEnd(r.epoch, true))
		_, away := kept.cut(p.bestReplicaEnd(r.epoch, false))
		p.lost = append(p.lost, loss{offsetRange: lost, cause: gone, kind: audit.Lost}, loss{offsetRange: away, cause: stopped, kind: audit.Unavailable})
	}
}

// losses reports the acknowledged records that a partition's log does not have.
func (e *evidence) losses(p *partitionEvidence, disk diskFailure) {
	lost := slices.DeleteFunc(p.lost, loss.empty)
	slices.SortFunc(lost, func(a, b loss) int { return byOffset(a.offsetRange, b.offsetRange) })
	from := map[int32]int64{} // A log loses the end of an epoch.
	for _, x := range slices.Backward(lost) {
		from[x.epoch] = x.first
	}
	contents := e.contents(p, func(epoch int32, _, last int64) bool {
		first, hasLosses := from[epoch]
		return hasLosses && last >= first
	})
	for _, x := range lost {
		f := p.finding(&x, contents)
		if f.Count <= 0 {
			continue
		}
		if int64(len(f.All)) < f.Count && !x.producer.Inherited() {
			e.report.noteUnnamed()
		}
		if f.Kind != audit.Unavailable {
			f.Basis.Origins = basis.Origins{p.epochOrigin(x.epoch): f.Count}
		}
		if x.mixed {
			noteOn(e.report.Report, basis.AnyTopic, "Many producers have written to one partition in turn: old records are not told apart by producer.")
		}
		switch {
		case f.Kind == audit.Unavailable || disk.explains(&f, &x):
		case x.cause.explains(&f, &x, p.settings):
			setRemedy(&f, advice.Join(f.Basis.Steps, e.againstLaterFaults(p, x.producer, x.since)))
		default:
			f.Cause = "an in-sync replica lacked records that were committed: " + f.Cause
			e.report.breaches = append(e.report.breaches, breach{Finding: f, id: p.id, blamed: x.cause.events})
			continue
		}
		e.report.add(f, x.cause.events...)
	}
}

// finding describes the records of a loss, except those that are counted elsewhere.
func (p *partitionEvidence) finding(x *loss, contents map[position]audit.Record) audit.Finding {
	f := audit.Finding{
		Kind: x.kind, Topic: p.topic, Partition: p.id.Partition, First: -1, Count: x.count,
		Producer: x.sender(), Cause: x.cause.text, Time: x.cause.at,
	}
	for at := (position{x.epoch, x.first}); at.offset <= x.last; at.offset++ {
		if !x.hasOffset(at.offset) {
			continue
		}
		if p.countedElsewhere[at] {
			f.Count--
			continue
		}
		f.Last = at.offset
		if f.First < 0 {
			f.First = at.offset
		}
		if r, known := contents[at]; known {
			f.All = append(f.All, r)
		}
	}
	return f
}

// explains reports whether the change of leaders accounts for a loss. If so, it says how to prevent the loss.
func (c *cause) explains(f *audit.Finding, r *loss, s Settings) bool {
	committed := r.wasReadable || waitsForAll(r.producer)
	power := !c.powerCut.Before(r.since)
	switch {
	case c.unclean:
		setRemedy(f, s.againstUnclean(r.producer, power))
	case power && (committed || s.Replicas == 1):
		f.Cause = "the power failed before the records were synced to disk"
		setRemedy(f, s.againstPowerCuts(r.producer))
	case c.outside && committed:
		f.Cause = c.text + ", which was an unclean election, or a power cut"
		setRemedy(f, s.againstUnclean(r.producer, true))
	case committed:
		return false
	default:
		setRemedy(f, s.replicated(r.producer))
	}
	return true
}
