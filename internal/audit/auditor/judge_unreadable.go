package auditor

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// unreadable reports the batches that were not stored, and whose records cannot be decoded. Their
// headers say how many records they have.
func (e *evidence) unreadable() {
	type batch struct {
		clientID string
		part     *partitionEvidence
		crc      uint32
	}
	seen := map[batch]bool{}
	for _, a := range e.attempts {
		neverCommitted := a.uncommitted && a.commit == nil // Its producer has not asked for a commit.
		if a.errorCode == 0 || a.first >= 0 || neverCommitted || a.retried || a.unjudged {
			continue
		}
		if a.decode(e.seed); !a.undecodable {
			continue
		}
		f := audit.Finding{
			Kind: audit.Abandoned, Topic: e.name, Partition: a.partition.id.Partition, First: -1, Last: -1, Count: max(a.count(), 1),
			Producer: a.producer, Time: a.respondedAt, Cause: "the records cannot be decoded, and " + a.failureText,
		}
		otherCodec := advice.Do("Try another compression.type.").If(a.batch.Codec() != log.CodecNone)
		setRemedy(&f, advice.Join(otherCodec, advice.Do("Use a client that encodes its batches correctly.")))
		if a.tooOld {
			f.Cause = a.failureText
			setRemedy(&f, advice.Do("Upgrade the client, or configure it for Kafka 2.1 or later."))
		}
		if a.errorCode == kerr.MessageTooLarge.Code { // It may only be too large for the audit to decode.
			f.Cause = a.failureText
			setRemedy(&f, advice.Do(advice.SendSmaller))
		}
		key := batch{a.producer.ClientID, a.partition, a.batch.CRC}
		switch {
		case a.producer.Acks == 0:
			f.Kind = audit.Lost
			f.Cause += "; " + string(basis.NoAcks)
		case seen[key]:
			continue // a resend
		case a.errorCode != basis.NoResponse:
			f.Cause += "; a retry would get the same error"
		}
		seen[key] = true
		e.report.addFrom(a.asOrigin(), f, a.events...)
	}
}
