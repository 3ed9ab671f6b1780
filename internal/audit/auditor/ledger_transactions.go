package auditor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// transaction is one transaction of a producer, from its first batch on.
type transaction struct {
	owner *owner
	began time.Time
	// after is when the previous transaction of its producer's epoch ended; zero if there was none.
	after time.Time
	// closing is when the first request to end it arrived, and closed when the last one ended.
	closing, closed  time.Time
	producer         producerEpoch
	committed, ended bool
	// triedCommit and triedAbort are set by requests that got no final response, and may have been carried out.
	triedCommit, triedAbort bool
	forgotten               bool // the journal lacks some of its records, or what may have replaced them
	// abort is set if the coordinator has aborted it without being asked, or may have.
	abort *abort
	// asked is set if its producer has asked for the commit, and saw no success.
	asked bool
	// commitPossible is set if a request for the commit may have been carried out.
	commitPossible bool
	// injected is set if a fault has told its producer that the commit succeeded.
	injected bool
}

// producerEpoch identifies an instance of a producer. It has one open transaction at most.
type producerEpoch struct {
	id    int64
	epoch int16
}

// owner is a transactional id.
type owner struct {
	name    string
	timeout time.Duration // 0 if it is not known
	latest  *transaction
}

// abort is why a transaction was aborted for its producer.
type abort struct {
	why    string
	remedy advice.Remedy
	event  audit.Event
}

// uncommitted reports whether records are in a transaction that is not committed.
func (t *transaction) uncommitted() bool { return t != nil && !t.committed }

// committedAt returns when the producer was told that the transaction is committed, or the zero time.
func (t *transaction) committedAt() time.Time {
	if t == nil || !t.committed {
		return time.Time{}
	}
	return t.closed
}

// aborted reports whether records are in a transaction that cannot be committed any more.
func (t *transaction) aborted() bool {
	return t.uncommitted() && (t.ended || (t.abort != nil && !t.commitPossible))
}

// maybeCommitted reports whether only the log can show how the transaction has ended.
func (t *transaction) maybeCommitted() bool { return t.uncommitted() && t.commitPossible && !t.ended }

// failed reports whether the producer has asked for a commit that is not known to be done.
func (t *transaction) failed() bool { return t.uncommitted() && t.asked }

func (l *Ledger) owner(name string) *owner {
	if l.owners[name] == nil {
		if len(l.owners) >= len(l.transactions)+l.bounds.producers {
			maps.DeleteFunc(l.owners, func(_ string, o *owner) bool { return o.latest == nil || l.transactions[o.latest.producer] != o.latest })
		}
		l.owners[name] = &owner{name: name}
	}
	return l.owners[name]
}

// transaction is the current one of a batch's producer, or nil.
func (l *Ledger) transaction(q *kmsg.ProduceRequest, b *log.Batch, now time.Time) *transaction {
	if !b.Transactional() {
		return nil
	}
	key := producerEpoch{b.ProducerID, b.ProducerEpoch}
	if l.transactions[key] == nil {
		o := &owner{}
		if q.TransactionID != nil {
			o = l.owner(*q.TransactionID)
		}
		next := &transaction{owner: o, began: now, producer: key}
		if o.latest != nil && o.latest.producer == key {
			next.after = o.latest.closed
		}
		o.latest = next
		l.transactions[key] = next
	}
	return l.transactions[key]
}

// acknowledgedResend returns the attempt in which the batch of an unanswered transactional request is acknowledged, or nil. A paused
// broker can read a request after its transaction has ended, and its records must not seem to be in another one.
func (l *Ledger) acknowledgedResend(late *attempt) *attempt {
	unanswered := late.errorCode == basis.NoResponse && late.first < 0
	if !unanswered || !late.batch.Transactional() || late.numbering == nil || late.batch.BaseSequence > late.numbering.highest {
		return nil
	}
	for a := range l.journal.all() {
		if a.batchName() == late.batchName() && a.errorCode == 0 {
			return a
		}
	}
	return nil
}

// unambiguous reports whether no request can have ended the transaction in another way than its producer was told.
func (t *transaction) unambiguous() bool {
	if t.committed {
		return !t.triedAbort
	}
	return !t.triedCommit
}

// outcome is how the transaction of a batch has ended. The zero value means that this is not known.
type outcome struct {
	// ended is set if its producer was told so.
	ended, committed bool
	// abortedBecause is set if the coordinator has aborted it without being asked.
	abortedBecause string
}

// outcomeFor returns the outcome for a batch that is certain to belong to the transaction. Without KIP-890, a request
// that overlaps with the end of a transaction may be stored on either side of the marker.
func (t *transaction) outcomeFor(arrivedAt, respondedAt time.Time) (o outcome) {
	if t == nil || arrivedAt.Before(t.after) {
		return o
	}
	if t.unambiguous() && !respondedAt.After(t.closing) {
		o.ended = t.ended
		o.committed = t.committed
	}
	aborted := t.abort != nil && !t.commitPossible && !t.committed
	if aborted && !respondedAt.After(t.abort.event.Time) {
		o.abortedBecause = t.abort.why
	}
	return o
}

// initialized records that a producer takes a transactional id. That aborts its open transaction.
func (l *Ledger) initialized(x *Exchange, q *kmsg.InitProducerIDRequest) {
	resp, _ := x.Response.(*kmsg.InitProducerIDResponse)
	if q.TransactionalID == nil || resp == nil || x.Forged {
		return
	}
	// CONCURRENT_TRANSACTIONS is the response while the coordinator aborts the open transaction.
	if resp.ErrorCode != 0 && resp.ErrorCode != kerr.ConcurrentTransactions.Code {
		return
	}
	if resp.ErrorCode == 0 {
		l.beginEpoch(resp.ProducerID, resp.ProducerEpoch)
	}
	o := l.owner(*q.TransactionalID)
	switch t := o.latest; {
	case t == nil || t.ended || t.abort != nil:
	case l.Outside && t.pastTimeout(l.now):
		l.timeOut(t, x.Broker)
	case q.ProducerID >= 0: // The producer names itself: it recovers from an error (KIP-360).
		l.abort(t, x.Broker, "its producer began a new epoch", "")
	default:
		l.abort(t, x.Broker, "another producer with its transactional id fenced it", "Run only one producer at a time for each transactional.id.")
	}
	o.timeout = durations.Millis(q.TransactionTimeoutMillis)
}

// beginEpoch records that a producer is given an epoch. A coordinator that has lost records can give one out again,
// and a transaction that was left open in it is not part of the next one.
func (l *Ledger) beginEpoch(producerID int64, epoch int16) {
	delete(l.transactions, producerEpoch{producerID, epoch})
}

// pastTimeout reports whether the transaction is older than its timeout.
func (t *transaction) pastTimeout(now time.Time) bool {
	return t.owner.timeout > 0 && now.Sub(t.began) > t.owner.timeout
}

// TimedOut records that a coordinator has aborted a transaction for its timeout. A ledger that is not
// told so finds out from the producer's next requests.
func (l *Ledger) TimedOut(broker int32, transactionalID string, producerID int64, epoch int16) {
	l.update(func(l *Ledger) {
		t := l.transactions[producerEpoch{producerID, epoch}]
		if t == nil { // It has no records.
			t = &transaction{owner: l.owner(transactionalID)}
		}
		if t.abort == nil {
			t.commitPossible = false
			l.timeOut(t, broker)
		}
	})
}

func (l *Ledger) timeOut(t *transaction, broker int32) {
	why := "it took longer than its timeout"
	if t.owner.timeout > 0 {
		why += " of " + t.owner.timeout.String()
	}
	l.abort(t, broker, why, "Raise transaction.timeout.ms, so that it outlasts the transaction and the fault.")
}

// abort notes why a transaction was aborted for its producer, and what avoids that, or "". The timeline gets the abort, unless the
// transaction may have been committed before.
func (l *Ledger) abort(t *transaction, broker int32, why, avoidance string) {
	t.abort = &abort{why: why, remedy: advice.Join(advice.Do(avoidance), sendAgain)}
	if !t.commitPossible {
		t.abort.event = l.abortEvent(broker, t.owner.name, t.abort.why)
	}
}

func (l *Ledger) abortEvent(broker int32, name, why string) audit.Event {
	text := fmt.Sprintf(`aborts the transaction of "%s": %s`, basis.Visible(name, 60), why)
	return l.timeline.add(audit.Event{Time: l.now, Broker: broker, Kind: audit.Aborted, Text: text})
}

// finalErrors are the responses to a commit which say that the transaction is over.
var finalErrors = []int16{
	kerr.ProducerFenced.Code, kerr.InvalidProducerEpoch.Code, kerr.InvalidTxnState.Code, kerr.InvalidProducerIDMapping.Code,
}

// endedWithoutRecords records the epoch that the end of a transaction without records gives out. The request may
// also be a late copy of an earlier one, so a transaction that has begun since its arrival stays.
func (l *Ledger) endedWithoutRecords(x *Exchange, q *kmsg.EndTxnRequest) {
	resp, _ := x.Response.(*kmsg.EndTxnResponse)
	if q.Version < 5 || resp == nil || resp.ErrorCode != 0 || x.Forged {
		return
	}
	open := l.transactions[producerEpoch{resp.ProducerID, resp.ProducerEpoch}]
	if open != nil && open.began.Before(x.Arrived) {
		l.beginEpoch(resp.ProducerID, resp.ProducerEpoch)
	}
}

// ended records a request to end a transaction.
func (l *Ledger) ended(x *Exchange, q *kmsg.EndTxnRequest) {
	key := producerEpoch{q.ProducerID, q.ProducerEpoch}
	t := l.transactions[key]
	if t == nil {
		l.endedWithoutRecords(x, q)
		return
	}
	t.closed = l.now
	t.closing = cmp.Or(t.closing, x.Arrived, t.closed)
	resp, _ := x.Response.(*kmsg.EndTxnResponse)
	answered := resp != nil && !x.Forged
	switch {
	case answered && resp.ErrorCode == 0:
		t.committed = q.Commit
		t.ended = true
		delete(l.transactions, key)
		if q.Version >= 5 { // Each transaction has its own epoch (KIP-890).
			l.beginEpoch(resp.ProducerID, resp.ProducerEpoch)
		}
		if !q.Commit && t.abort == nil {
			t.asked = false // The producer has changed its mind.
			l.abortEvent(x.Broker, q.TransactionalID, "its producer requested the abort")
		}
	case answered && q.Commit && slices.Contains(finalErrors, resp.ErrorCode):
		t.asked = true
		delete(l.transactions, key)
		l.explainRefusal(t, x.Broker, resp.ErrorCode)
	default:
		t.noteOpenOutcome(x, q, resp)
	}
}

// noteOpenOutcome records a request to end the transaction that got no final response from a broker. resp may be nil.
func (t *transaction) noteOpenOutcome(x *Exchange, q *kmsg.EndTxnRequest, resp *kmsg.EndTxnResponse) {
	t.triedCommit = t.triedCommit || q.Commit
	t.triedAbort = t.triedAbort || !q.Commit
	if resp != nil && resp.ErrorCode == 0 {
		t.injected = true
	}
	if q.Commit {
		t.asked = true
		t.commitPossible = t.commitPossible || !t.abortedBefore(x.Arrived)
	}
}

// abortedBefore reports whether a request came too late to commit. The ledger learns of a request only when it ends.
func (t *transaction) abortedBefore(arrived time.Time) bool {
	return t.abort != nil && t.abort.event.Time.Before(arrived)
}

// explainRefusal finds out why a commit was refused, if the ledger has not seen the abort.
func (l *Ledger) explainRefusal(t *transaction, broker int32, code int16) {
	switch {
	case t.abort != nil:
	case t.pastTimeout(l.now):
		l.timeOut(t, broker)
	default:
		l.abort(t, broker, "its commit was refused with "+errorName(code), "")
	}
}

// failedCommit is a transaction that has failed, at the time of a report.
type failedCommit struct {
	abort
	// certain is set if it was aborted. Otherwise only the log shows that.
	certain bool
}

// failedCommit returns nil unless the transaction has failed.
func (t *transaction) failedCommit() *failedCommit {
	switch {
	case !t.failed():
		return nil
	case t.abort == nil && t.injected:
		return &failedCommit{abort: abort{why: "a fault's Handle changed or replaced its commit"}}
	case t.abort == nil:
		return &failedCommit{abort: abort{why: "no request to commit it succeeded", remedy: sendAgain}}
	}
	return &failedCommit{abort: *t.abort, certain: !t.commitPossible}
}
