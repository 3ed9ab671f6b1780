package auditor

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
)

// ResetOffset records that a user sets a group's offset. Records that the group jumps over are not skipped, and those
// that it reads again are not redelivered. What it had skipped below the new offset stays a finding.
func (l *Ledger) ResetOffset(group, topic string, partition int32, offset int64) {
	l.update(func(l *Ledger) {
		if p := l.find(topic, log.TopicID{}, partition); p != nil {
			if g := p.groups[group]; g != nil {
				g.promise("", 0, false) // Nothing is promised any more.
			}
			p.reads.Reset(group, offset, p.leader.Epoch, p.epochEnd)
		}
	})
}

// ForgetGroup records that a user deletes a group. Its findings stay, and a later group with its id begins anew.
func (l *Ledger) ForgetGroup(group string) {
	l.update(func(l *Ledger) { l.deleteGroup(group, true) })
}

// groupsDeleted records that a client has deleted groups. Their readers stay, because they may belong to other groups.
func (l *Ledger) groupsDeleted(x *Exchange) {
	resp, _ := x.Response.(*kmsg.DeleteGroupsResponse)
	if resp == nil || x.Forged {
		return
	}
	for _, g := range resp.Groups {
		if g.ErrorCode == 0 || g.ErrorCode == kerr.GroupIDNotFound.Code {
			l.deleteGroup(g.Group, false)
		}
	}
}

// deleteGroup keeps only the findings of a group.
func (l *Ledger) deleteGroup(group string, withReaders bool) {
	l.groupRequests.Forget(group)
	for _, p := range l.partitions {
		if p.groups[group] != nil {
			l.removeGroup(l.edit(p.id), group, withReaders)
		}
	}
	delete(l.committers, group)
}
