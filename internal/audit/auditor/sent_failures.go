package auditor

import (
	"slices"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/server/audit"
)

// This file describes the ids whose sends have all returned errors. They end up in [basis.Report.FailedSends].

// reportFailed says what the brokers have seen of an id, and whether it is in the log.
func (c *sentCheck) reportFailed(number sent.Number, audited *auditedRecords) {
	id := &c.IDs[number]
	kind := audit.Kind(basis.FailedSend)
	if c.stored(number) > 0 {
		kind = basis.FailedButStored
	} else if c.unread != nil && (c.Visible || c.Strangers == 0) {
		kind = basis.FailedNotStored
	}
	f := audit.Finding{Partition: id.Partition}
	switch seen := audited.byID[number]; {
	case len(seen) > 0:
		f = *seen[0].finding
	case len(audited.uncommitted[number]) > 0:
		f.Cause = "the transaction has not been committed"
	case len(audited.unknown) > 0 || audited.forgotTransactions:
		f.Cause = "the audit does not remember all requests of that time"
	case kind == basis.FailedButStored:
		f.Cause = "no broker saw the send fail, so see the client's error"
	case !c.Visible && c.Strangers > 0:
		f.Cause = "the audit finds no id in the topic's records, so it cannot tell whether this one is stored"
	default:
		f = c.unreceived(number)
	}
	c.report.addFailedSend(c.findingOf(kind, id, f, id.First, id.Last))
}

// unreceived returns the cause of a failed send that no broker has seen.
func (c *sentCheck) unreceived(number sent.Number) audit.Finding {
	topic := c.topics[len(c.topics)-1]
	f := *topic.unsent(c.start.at, c.LastTime(&c.IDs[number]), c.outagesAround(number))
	if !f.ClientRefused && len(topic.partitions) > 0 {
		f.Cause = "no broker has received a record with this id, so see the client's error"
	}
	fix := f.Basis.Steps.Without(advice.Unsent)     // The code has returned an error, so those possibilities are ruled out.
	if slices.Contains(fix, advice.ShowConfig[0]) { // A client can outlast something that the brokers have seen.
		fix = advice.Join(fix, longTimeouts, advice.SuspectLibrary)
	}
	setRemedyIn(&f, f.Basis.Library, fix)
	return f
}
