package audit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/internal/errorcode"
	"github.com/minikafka/minikafka/log"
)

// Settings are the configs of a partition that decide which advice helps. The zero value means unknown.
type Settings struct {
	Replicas, MinInsyncReplicas int
	// Clean is set if unclean.leader.election.enable is false, Synced if flush.messages is 1.
	Clean, Synced bool
	// Compacts is set if cleanup.policy has compact. DeleteRetention is delete.retention.ms.
	Compacts        bool
	DeleteRetention time.Duration
	// ProducerExpiration is producer.id.expiration.ms.
	ProducerExpiration time.Duration
	// Unverified is set if transaction.partition.verification.enable is false.
	Unverified bool
}

// Configure records the settings of a partition.
func (l *Ledger) Configure(topic string, id log.PartitionID, s Settings) {
	l.update(func(l *Ledger) {
		p := l.partition(topic, id)
		p.settings = s
		if p.producerExpiration == 0 || s.ProducerExpiration < p.producerExpiration {
			p.producerExpiration = s.ProducerExpiration
		}
		if s.Compacts && (!p.compacted || s.DeleteRetention < p.deleteRetention) {
			p.compacted = true
			p.deleteRetention = s.DeleteRetention
		}
	})
}

// list joins the parts that are not empty.
func list(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), separator)
}

// partIf returns a part for [list], which is left out unless cond holds.
func partIf(cond bool, text string) string {
	if cond {
		return text
	}
	return ""
}

// replicated is what a producer and its partition lack to have each acknowledged record on two brokers.
func (s Settings) replicated(producer *Producer) remedy {
	minISR := phrase("min.insync.replicas=2").onlyIf(s.MinInsyncReplicas < 2)
	replicas := phrase("three replicas").onlyIf(s.Replicas < 3)
	return joinRemedies(" with ", acksAll.onlyIf(!producer.waitsForAll()), joinRemedies(" and ", minISR, replicas))
}

// waitsForAll reports whether the producer is known to have acks=all.
func (p *Producer) waitsForAll() bool { return p != nil && p.Acks == -1 }

func (s Settings) againstPowerCuts(producer *Producer) remedy {
	synced := phrase("flush.messages=1").onlyIf(!s.Synced)
	spread := phrase("brokers that do not lose power at the same time").onlyIf(s.Replicas != 1)
	return joinRemedies(", or ", synced, joinRemedies(", and ", s.replicated(producer), spread))
}

func (s Settings) againstUnclean(producer *Producer, powerCut bool) remedy {
	clean := phrase("unclean.leader.election.enable=false").onlyIf(!s.Clean)
	if powerCut && !s.Synced { // If all replicas have lost power, the last known leader is elected anyway.
		return joinRemedies(", and ", clean, s.againstPowerCuts(producer))
	}
	replicated := s.replicated(producer).onlyIf(!producer.waitsForAll())
	waiting := phrase("waiting for an in-sync replica instead of forcing an election").onlyIf(s.Clean)
	return joinRemedies(", and ", replicated, clean, waiting)
}

// pipelined reports whether the client had several batches of the partition in flight when the message failed.
func (m *message) pipelined() bool {
	return slices.ContainsFunc(m.attempts, func(o occurrence) bool { return o.behindFailure != nil || o.hadLaterBatches })
}

func (m *message) againstDuplicates(stored occurrence) remedy {
	producer := stored.producer
	acknowledgedInTime := stored.errorCode == 0 && !stored.delayed
	switch {
	case producer.library().resendsCalls && (producer.Idempotent || acknowledgedInTime):
		return onePartition
	case !producer.Idempotent:
		return idempotence
	case m.pipelined():
		return oneInFlight
	}
	return noResends
}

// againstReusedSequences avoids the defects that are known: kafkajs takes numbers back when a part of a call fails,
// and platformatic starts again at 0 while other calls still use the old producer id.
func (p *Producer) againstReusedSequences() remedy {
	if p.library().rewindsSequences {
		return onePartition
	}
	return oneInFlight
}

func (m *message) againstReordering() remedy {
	settings := joinRemedies(", or ", idempotence.onlyIf(!m.first().producer.Idempotent), oneInFlight.onlyIf(m.pipelined()))
	return cmp.Or(settings, noResends)
}

func (m *message) againstUnknown() remedy {
	return joinRemedies(", and ", idempotence.onlyIf(!m.first().producer.Idempotent), m.againstGivingUp())
}

// againstSilence is for a record with acks=0 that was not stored.
func (a *attempt) againstSilence(s Settings) remedy {
	if a.noTopic || a.staleTopicID {
		return joinRemedies(", and ", existingTopic, joinRemedies(" ", acksAll, phrase("to be told of errors")))
	}
	return s.replicated(a.producer)
}

// lastAnswered returns the last attempt that got a response, or else the last one.
func (m *message) lastAnswered() occurrence {
	for _, o := range slices.Backward(m.attempts) {
		if o.errorCode != noResponse {
			return o
		}
	}
	return m.last()
}

func (m *message) againstGivingUp() remedy {
	last := m.lastAnswered()
	retries := longRetries
	if len(m.attempts) > 1 || last.producer.Idempotent {
		retries = moreRetries
	}
	s := last.partition.settings
	needsAllReplicas := s.Replicas > 0 && s.MinInsyncReplicas >= s.Replicas
	switch {
	case last.missedTopic() && !last.injected && (last.partition.unknown || last.partition.deleted):
		return existingTopic
	case last.staleTopicID:
		return phrase("a new producer after a topic is deleted and created again: this one keeps the old topic id")
	case last.errorCode == noResponse:
		return retries
	case !kerr.TypedErrorForCode(last.errorCode).Retriable:
		return phrase("a producer that handles " + errorName(last.errorCode) + ": the client does not retry it")
	case last.errorCode == kerr.NotEnoughReplicas.Code && !last.injected && needsAllReplicas:
		return phrase(fmt.Sprintf("more replicas than min.insync.replicas, which is %d", s.MinInsyncReplicas))
	}
	return joinRemedies(": ", retries, phrase("the broker returned "+errorName(last.errorCode)))
}

func errorName(code int16) string { return errorcode.Name(code) }
