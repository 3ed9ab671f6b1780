package audit

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
)

// ResetOffset records that a user sets a group's offset. Records that the group jumps over are not skipped, and those
// that it reads again are not redelivered. What it had skipped below the new offset stays a finding.
func (l *Ledger) ResetOffset(group, topic string, partition int32, offset int64) {
	l.update(func(l *Ledger) { l.resetOffset(group, topic, partition, offset) })
}

func (l *Ledger) resetOffset(group, topic string, partition int32, offset int64) {
	p := l.find(topic, log.TopicID{}, partition)
	if p == nil {
		return
	}
	delete(l.floors[group], p.id)
	g := p.groups[group]
	if g == nil {
		return
	}
	skipped := p.unread(g.spans(), g.from, min(g.latest.offset, offset))
	g.from = min(g.from, offset)
	past := &reader{from: g.from} // stands for all readers so far
	next := g.from
	for _, gap := range append(skipped, span{from: offset}) {
		past.spans = append(past.spans, span{p.leader.Epoch, next, gap.from})
		next = gap.to
	}
	p.dismiss(g)
	g.members[past] = false
	g.explained = offset
	g.latest.offset = offset
}

// ForgetGroup records that a user deletes a group. Its findings stay, and a later group with its id begins anew.
func (l *Ledger) ForgetGroup(group string) {
	l.update(func(l *Ledger) {
		for p, g := range l.deleteGroup(group) {
			p.dismiss(g)
		}
	})
}

// groupsDeleted records that a client has deleted groups. Their readers stay, because they may belong to other groups.
func (l *Ledger) groupsDeleted(x *Exchange) {
	resp, _ := x.Response.(*kmsg.DeleteGroupsResponse)
	if resp == nil || x.Forged {
		return
	}
	for _, g := range resp.Groups {
		if g.ErrorCode == 0 || g.ErrorCode == kerr.GroupIDNotFound.Code {
			l.deleteGroup(g.Group)
		}
	}
}

// deleteGroup keeps only the findings of a group, and returns what it has removed.
func (l *Ledger) deleteGroup(group string) map[*partitionLedger]*progress {
	removed := map[*partitionLedger]*progress{}
	delete(l.floors, group)
	for _, p := range l.partitions {
		if g := p.groups[group]; g != nil {
			p.ofDeletedGroups = append(p.ofDeletedGroups, l.consumed(p, group)...)
			removed[p] = g
			delete(p.groups, group)
		}
	}
	return removed
}

// dismiss removes a group's readers, so that no later commit counts them as members again.
func (p *partitionLedger) dismiss(g *progress) {
	for r := range g.members {
		r.forgotten = true
	}
	p.readers = slices.DeleteFunc(p.readers, func(r *reader) bool { return r.forgotten })
	clear(g.members)
	clear(g.told)
}
