package audit

import (
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/advice"
)

// This file has the rules that decide whether an occurrence is the resend of an earlier one. Both always
// have the same payload, client id and acks. Each rule has a row in TestResends. The comments name the
// clients for which a rule has applied in "make books"; it may apply to others too.

// resendReason says why the client may have sent a batch again. It begins the cause of a finding.
func (a *resolvedAttempt) resendReason() string {
	switch {
	case a.errorCode != 0:
		return a.failureText
	case a.producer.library().ResendsCalls && !a.delayed:
		return "the request was acknowledged, but was part of a call that failed"
	case a.behindFailure != nil:
		return "the request was sent after one that failed"
	case a.setback != nil:
		return "the request got its response too late for the client because " + a.setback.String()
	}
	return "the request got its response too late for the client"
}

// resendsFailed reports whether next can be the resend of an attempt that has failed. By default it is:
// every client retries. Some change the timestamp, partition or producer id when they do, so these need not match.
func resendsFailed(failed, next occurrence) bool {
	if failed.resolvedAttempt == next.resolvedAttempt {
		return false // Two equal records in one batch are two messages.
	}
	if retriesWholeCall(failed) {
		return true
	}
	return !stillAwaited(failed, next) && !numberedAnew(failed, next)
}

// retriesWholeCall reports whether the client builds new batches for a retry, and leaves the connection open
// after a timeout. kafkajs and platformatic do, so neither the connection nor the sequence number rules out a resend.
func retriesWholeCall(failed occurrence) bool { return failed.producer.library().ResendsCalls }

// stillAwaited reports whether the client was still waiting for the response to the failed attempt when it sent
// next. The audit assumes that every client but kafkajs and platformatic closes a connection before it resends
// a request that got no response.
func stillAwaited(failed, next occurrence) bool {
	return failed.conn == next.conn && failed.errorCode == noResponse
}

// numberedAnew reports whether an idempotent producer has given next a sequence number of its own. A resend that
// keeps the producer epoch and the timestamp would also have kept that number, as the protocol demands.
func numberedAnew(failed, next occurrence) bool {
	return sameEpoch(failed, next) && failed.timestampMs == next.timestampMs
}

// gaveUp reports whether the client has given up on a failed attempt, because next has another timestamp and its
// library keeps timestamps in retries. The Java client, librdkafka, franz-go, kafka-python and aiokafka do.
func gaveUp(client advice.Library, failed, next occurrence) bool {
	return client.KeepsTimestamps && failed.timestampMs != next.timestampMs
}

// sameBatch reports whether next is certain to be a resend although the application sends equal records: the very same batch
// has come again. Under load, two batches of equal records can also be the same if they were created within one millisecond.
func sameBatch(failed, next occurrence) bool {
	if failed.batch.CRC != next.batch.CRC {
		return false
	}
	withinMillisecond := failed.batch.BaseTimestamp >= failed.batch.MaxTimestamp
	return !withinMillisecond || (!failed.underLoad && !next.underLoad)
}

// resendsAcknowledged reports whether next is a resend although the message was acknowledged. By default it is not.
// Each rule needs evidence: a mark that resendable.go or disruption.go has set.
func (m *message) resendsAcknowledged(next occurrence) bool {
	return slices.ContainsFunc(m.attempts, func(acked occurrence) bool {
		switch {
		case acked.errorCode != 0 || acked.producer.Acks == 0:
			return false
		case acked.producer.library().ResendsCalls:
			return repeatsFailedCall(acked, next)
		case !sameRecord(acked, next):
			return false
		}
		return resentOnNewConnection(acked, next) || resentBehindFailure(acked, next) || resentWholeBatch(acked, next)
	})
}

// possiblyResent reports whether next would be a resend if the client had timed out without a disruption.
func possiblyResent(acked, next occurrence) bool {
	if !acked.uncertain || acked.errorCode != 0 || acked.producer.Acks == 0 || !next.arrivedAt.After(acked.arrivedAt) {
		return false
	}
	return acked.producer.library().ResendsCalls || (sameRecord(acked, next) && acked.conn != next.conn)
}

// maxRetryBackoff is the longest pause before a retry that kafkajs makes by default. That of platformatic is shorter.
const maxRetryBackoff = 30 * time.Second

// disruptedBetween reports whether the client had a disruption after it sent the acknowledged attempt, and before next.
func disruptedBetween(acked, next occurrence) bool {
	if !acked.disrupted() || !next.arrivedAt.After(acked.disruptedAt) {
		return false
	}
	return next.arrivedAt.Sub(later(acked.disruptedAt, next.priorDisruption)) <= maxRetryBackoff
}

// repeatsFailedCall reports whether kafkajs or platformatic may repeat the call of an acknowledged attempt. If a part of
// a call is refused, times out or cannot be sent, they send the other parts again too. They give the records new
// timestamps and perhaps new partitions, so only the payload shows the resend.
func repeatsFailedCall(acked, next occurrence) bool { return disruptedBetween(acked, next) }

// sameRecord reports whether the timestamp shows that next is the acknowledged record, and not an equal new one. The
// three rules below depend on it. They cannot apply to sarama and kafka-go, which give a retry a new timestamp.
func sameRecord(acked, next occurrence) bool {
	sameTime := acked.timestampMs == next.timestampMs && acked.isSendTime(acked.timestampMs)
	sameProducer := acked.partition == next.partition && acked.batch.ProducerID == next.batch.ProducerID
	// Within a producer epoch the broker recognizes resends, and bySequence has already joined them.
	return sameTime && sameProducer && !sameEpoch(acked, next) && !clockStoodStill(acked)
}

// clockStoodStill reports whether a record was created, sent and acknowledged at one instant, as in a synctest
// bubble, where franz-go is the usual client. Then the application can create a record with the same timestamp after
// it has seen the response.
func clockStoodStill(acked occurrence) bool {
	instant := acked.respondedAt.Equal(acked.arrivedAt) && acked.respondedAt.UnixMilli() == acked.timestampMs
	return instant && acked.behindFailure == nil
}

// resentOnNewConnection reports whether next came on another connection after the client may have missed the response.
// The Java client, librdkafka, franz-go and kafka-python resend like this.
func resentOnNewConnection(acked, next occurrence) bool {
	missed := acked.resendable() && !next.arrivedAt.Before(acked.resendableFrom)
	// An older connection to the same broker belongs to another producer with this client id.
	older := acked.conn.broker == next.conn.broker && next.conn.number < acked.conn.number
	return acked.conn != next.conn && !older && (missed || disruptedBetween(acked, next))
}

// resentBehindFailure reports whether the acknowledged attempt was in flight behind a failed one, and next was not behind
// the same one. franz-go ignores the responses to such batches, and sends all of them again after the failed one. The Java
// client and kafka-python have also resent them.
func resentBehindFailure(acked, next occurrence) bool {
	return acked.behindFailure != nil && acked.behindFailure != next.behindFailure
}

// resentWholeBatch reports whether the very same batch came again after a disruption, even on the same connection.
// A client that is still recovering from its own failure may also repeat batches that were acknowledged after it.
// franz-go, the Java client and librdkafka resend batches unchanged.
func resentWholeBatch(acked, next occurrence) bool {
	return (acked.mayBeResend || disruptedBetween(acked, next)) && acked.batch.CRC == next.batch.CRC
}

// overtakenByResend reports whether a failed attempt is the original of one that was acknowledged before it, with
// the same timestamp. A paused broker reads a request after its client has timed out, and has resent it
// on another connection. This has happened with librdkafka.
func overtakenByResend(failed, acked occurrence) bool {
	abandoned := failed.errorCode == noResponse || failed.mayHaveTimedOut(failed.respondedAt)
	return abandoned && failed.conn != acked.conn && !sameEpoch(failed, acked)
}
