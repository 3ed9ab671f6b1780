package audit

import (
	"time"

	"github.com/minikafka/minikafka/log"
)

// attempt is one batch of a Produce request that has reached a broker, and what became of it.
type attempt struct {
	partition *partitionLedger
	producer  *Producer
	client    *client
	conn      *connection
	txn       *transaction // nil without one
	batch     log.Batch

	arrivedAt   time.Time
	respondedAt time.Time // also set if the request ended without a response
	// order numbers the attempts by respondedAt, from 1. It is 0 for a batch that is only known from the log.
	order int64

	// epoch and first are the leader epoch and the offset at which the batch was stored. first is -1
	// if it was not stored, or if offsetUnknown is set.
	epoch int32
	first int64
	// logEnd is the end of the log at respondedAt, as far as the ledger knew it.
	logEnd int64
	// offsetUnknown is set if only the log can show whether the batch was stored.
	offsetUnknown bool
	// duplicate is set if the broker recognized the sequence numbers, and responded with an earlier batch's offset.
	duplicate bool
	// injected is set if a fault has responded instead of the broker.
	injected bool

	// errorCode is the one that the producer got, or noResponse.
	errorCode int16
	// failureText begins the cause of a finding, such as "the request got no response".
	failureText string
	// events are those that explain the failure.
	events []Event

	// failure is set if the attempt is the first one of its connection and partition that failed.
	// behindFailure is set instead if it was in flight behind such an attempt.
	failure       *failure
	behindFailure *failure
	// resendableFrom is set if the client may have missed or ignored the response. It is the earliest
	// time at which a resend can arrive. The rules that set it are in resendable.go.
	resendableFrom time.Time
	// disruptedAt is set if its client had a disruption before it was done with the attempt. A resend arrives after that
	// time. priorDisruption is the client's latest one before the attempt. The rules that set them are in disruption.go.
	disruptedAt, priorDisruption time.Time
	// delayed is set if a fault has held up the response for so long that the client may have timed out.
	delayed bool
	// uncertain is set if the client may have timed out without a disruption. A resend then only causes a note.
	uncertain bool
	// mayBeResend is set if the attempt may itself be the resend of an earlier one.
	mayBeResend bool
	// forgotten is set when the journal has dropped the attempt.
	forgotten bool
}

// attemptBytes is what an attempt costs in memory, without its batch.
const attemptBytes = 384

func (a *attempt) count() int64 { return int64(max(a.batch.NumRecords, 0)) }
func (a *attempt) last() int64  { return a.first + a.count() - 1 }
func (a *attempt) size() int    { return len(a.batch.Raw) + attemptBytes }

// countsAsDelivered reports whether the producer can count the batch as delivered.
func (a *attempt) countsAsDelivered() bool { return a.errorCode == 0 || a.producer.Acks == 0 }

// resendable reports whether the client may have missed or ignored the response.
func (a *attempt) resendable() bool { return !a.resendableFrom.IsZero() }

// disrupted reports whether the client had a disruption before it was done with the attempt.
func (a *attempt) disrupted() bool { return !a.disruptedAt.IsZero() }

// nearFailure reports whether more than an ordinary acknowledgement is known to have happened to the batch.
func (a *attempt) nearFailure() bool {
	unusualResponse := a.errorCode != 0 || a.offsetUnknown || a.duplicate
	mayBeResent := a.behindFailure != nil || a.resendable() || a.disrupted()
	return unusualResponse || mayBeResent || a.mayBeResend
}

// needsTracing reports whether the records of the batch are followed through the logs.
func (a *attempt) needsTracing() bool { return a.nearFailure() || a.uncertain }

// A timestamp counts as the time of sending if it is this close to the arrival of its batch.
const (
	maxTimestampAhead = time.Second
	maxTimestampAge   = 5 * time.Minute
)

// isSendTime reports whether a timestamp can be the time at which the client created the record.
// Otherwise the application has chosen it, and it says nothing about resends or order.
func (a *attempt) isSendTime(timestampMs int64) bool {
	age := a.arrivedAt.Sub(time.UnixMilli(timestampMs))
	return age > -maxTimestampAhead && age < maxTimestampAge
}
