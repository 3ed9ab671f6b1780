package transactions

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// The timeout counts from the first partition of each transaction.
func TestLaterPartitionsDoNotExtendTheTimeout(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.producer(id)
	h.reach(CompleteCommit)
	h.advance(50 * time.Second)
	p := h.state(id)
	want(t, "add", h.add(p, 2, p0), nil)
	h.advance(50 * time.Second)
	want(t, "add one more", h.add(p, 2, p1), nil)
	h.advance(20 * time.Second)
	if s := h.state(id).State; s != PrepareAbort {
		t.Errorf("the transaction is %v 70 s after its first partition, want PrepareAbort", s)
	}
}

// The check for timeouts schedules each abort, and the transaction may end before that runs.
func TestScheduledAbortSparesAnEndedTransaction(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.producer(id)
	h.reach(CompleteCommit)
	if out := h.abortIfTimedOut(id); len(out.Records) > 0 {
		t.Errorf("the transaction became %v", h.pending[id].after.State)
	}
}

func TestTimeoutWaitsForAnUncommittedStep(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	p := h.producer(id)
	want(t, "add", h.add(p, 2, p0), nil)
	h.holding = true
	want(t, "add one more", h.add(p, 2, p1), nil)
	h.advance(2 * time.Minute)
	if s := h.state(id).State; s != Ongoing {
		t.Fatalf("the transaction is %v before its last partition is stored", s)
	}
	h.release(nil)
	h.advance(10 * time.Second)
	if len(h.decisions) != 1 || len(h.decisions[0].Partitions) != 2 {
		t.Errorf("decided %+v, want an abort in both partitions", h.decisions)
	}
}

func TestOnlyAStoredTimeoutIsReported(t *testing.T) {
	t.Parallel()
	for err, wantReports := range map[error]int{nil: 1, kerr.NotCoordinator: 0} {
		h := newHarness(t)
		reports := 0
		h.config.TimedOut = func(*Transaction) { reports++ }
		want(t, "add", h.add(h.producer(id), 2, p0), nil)
		h.holding = true
		h.advance(2 * time.Minute)
		h.release(err)
		if reports != wantReports {
			t.Errorf("after the error %v, the timeout was reported %d times", err, reports)
		}
	}
}

// If an id expired with an unfinished transaction, nobody would write its markers.
func TestOnlyFinishedTransactionsExpire(t *testing.T) {
	t.Parallel()
	for state, expires := range map[State]bool{
		Empty: true, Ongoing: false, PrepareCommit: false, PrepareAbort: false, CompleteCommit: true, CompleteAbort: true,
	} {
		h := newHarness(t)
		h.config.Expiration = time.Second
		h.advance(time.Hour - 30*time.Second)
		h.producer(id)
		h.reach(state)
		h.advance(30 * time.Second)
		if _, _, err := h.Describe(id); (err != nil) != expires {
			t.Errorf("an id in the state %v is described with the error %v", state, err)
		}
	}
}
