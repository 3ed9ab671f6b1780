package auditor

import (
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/lag"
	"github.com/minikafka/minikafka/internal/audit/reads"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// offsetsFetched records where a client is told that its group continues.
func (l *Ledger) offsetsFetched(x *Exchange, q *kmsg.OffsetFetchRequest) {
	resp, _ := x.Response.(*kmsg.OffsetFetchResponse)
	if resp == nil {
		return
	}
	noteOffset := func(group string, p *partitionLedger, offset int64, code int16) {
		if p != nil && code == 0 {
			l.useGroup(p, group)
			p.reads.NoteOffsetFetch(x.ClientID, group, offset, p.end, l.now)
		}
	}
	for _, t := range resp.Topics {
		for _, a := range t.Partitions {
			noteOffset(q.Group, l.find(t.Topic, log.TopicID{}, a.Partition), a.Offset, a.ErrorCode)
		}
	}
	for _, g := range resp.Groups {
		for _, t := range g.Topics {
			for _, a := range t.Partitions {
				noteOffset(g.Group, l.find(t.Topic, t.TopicID, a.Partition), a.Offset, a.ErrorCode)
			}
		}
	}
}

// Groups returns what clients have shown of their groups, and the topics that they have not found. It is for minikafka's own packages.
func (l *Ledger) Groups() ([]*lag.Group, []lag.UnknownTopic) {
	if l == nil {
		return nil, nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	groups := l.groupRequests.Groups()
	for _, g := range groups {
		for id, p := range l.partitions {
			if p.groups[g.ID] != nil && l.topics[p.topic] == id.Topic {
				position, _ := p.reads.Position(g.ID)
				g.Partitions = append(g.Partitions, lag.Partition{Topic: p.topic, Number: id.Partition, Position: position})
			}
		}
	}
	return groups, l.groupRequests.UnknownTopics()
}

// Denied records that the ACLs have refused an operation. It is for minikafka's own packages.
func (l *Ledger) Denied(clientID, operation, resource string) {
	l.update(func(l *Ledger) {
		l.groupRequests.Deny(lag.Denial{ClientID: clientID, Operation: operation, Resource: resource, At: l.now})
	})
}

// DescribeDenials returns a line about what the ACLs have refused since some time, or "". It is for minikafka's own packages.
func (l *Ledger) DescribeDenials(since time.Time) string {
	if l == nil {
		return ""
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.groupRequests.DescribeDenials(since, time.Now())
}

// consumed is a finding about a group, with the offsets of its records.
type consumed struct {
	audit.Finding
	spans []reads.Span
}

// groupFindings has the words for each reason.
var groupFindings = map[reads.Reason]struct {
	kind  audit.Kind
	cause string
	fix   advice.Remedy
}{
	reads.Redelivered: {kind: audit.Redelivered, cause: "a member fetched the records again, as after a rebalance, a restart or a seek"},
	reads.NeverSent:   {kind: audit.Skipped, cause: "the group committed a later offset, but none of its members received these records"},
	reads.Replaced:    {kind: audit.Skipped, cause: "a member had read other records at these offsets, which were lost, and did not go back"},
	reads.Deleted:     {audit.Skipped, "the records were deleted before the group had read them", advice.Do("Keep records for longer than the group lags behind.")},
	reads.BeganAtEnd:  {audit.Skipped, "the group had no committed offset, so a member began at the end of the log", earliest},
}

// consumed returns the findings about a group in a partition. The caller holds the ledger's lock.
func (l *Ledger) consumed(p *partitionLedger, group string) (all []consumed) {
	for _, found := range p.reads.Findings(group, p.end, p.epochEnd) {
		words := groupFindings[found.Reason]
		f := audit.Finding{Kind: words.kind, Topic: p.topic, Partition: p.id.Partition, Group: group, Cause: words.cause, Time: found.Time}
		if !l.committers[group] && !p.reads.HasCommitted(group) { // The ledger may have forgotten what the partition knows.
			f.Cause += "; " + string(basis.NoCommit)
		}
		setRemedyIn(&f, l.libraries[found.ClientID].Library, words.fix)
		all = append(all, consumed{f, found.Spans})
	}
	return all
}

// groups reports the findings about a partition's groups, with the records that are remembered.
func (e *evidence) groups(p *partitionEvidence) {
	for _, c := range p.consumed {
		c.First = math.MaxInt64
		for _, s := range c.spans {
			c.First = min(c.First, s.From)
			c.Last = max(c.Last, s.To-1)
			c.Count += s.To - s.From
		}
		wanted := func(epoch int32, first, last int64) bool {
			return first < p.epochEnd(epoch) && slices.ContainsFunc(c.spans, func(s reads.Span) bool {
				replaced := c.Kind == audit.Redelivered && max(first, s.From) >= p.epochEnd(s.Epoch) // The group was sent other records.
				return s.From <= last && first < s.To && !replaced
			})
		}
		for at, r := range e.contents(p, wanted) {
			if wanted(at.epoch, at.offset, at.offset) {
				c.All = append(c.All, r)
			}
		}
		e.report.addFrom(originOf(&c.Finding, p.id, string(c.Kind), c.First), c.Finding)
	}
}
