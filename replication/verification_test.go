package replication_test

import (
	"errors"
	"math"
	"testing"
	"time"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
)

// A marker between the verification and the batch invalidates the verification, because
// the batch would open a transaction that nobody ends (KIP-890). The marker of the previous
// transaction does not. A marker whose epoch is in use is refused (KIP-1228).
func TestMarkersAndVerifications(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, 1)
	r := c.replica(0)
	bumpingMarker := func(id int64, epoch int16) log.ProducerBatch {
		return log.ProducerBatch{ProducerID: id, ProducerEpoch: epoch, Base: -1, Control: true, Bumping: true}
	}
	for i, test := range []struct {
		what        string
		bumping     bool
		markerEpoch int16
		want        error
	}{
		{"the end of the transaction", false, 1, log.ErrInvalidTxnState},
		{"the end of the transaction, with the next epoch", true, 2, log.ErrInvalidTxnState},
		{"the end of the previous transaction", true, 1, nil},
	} {
		id := int64(i)
		batch := c.batch(log.BatchOptions{ProducerID: id, ProducerEpoch: 1, Transactional: true}, "in a transaction")
		if _, err := r.AppendVerified(batch, 1, nil); !errors.Is(err, log.ErrInvalidTxnState) {
			t.Errorf("%s: a batch without verification: %v", test.what, err)
		}
		v, err := r.Verify(batch, test.bumping)
		if err != nil || v == nil {
			t.Fatal(v, err)
		}
		marker := log.BatchOptions{ProducerID: id, ProducerEpoch: test.markerEpoch, BaseSequence: -1, Transactional: true, Control: true}
		if _, err := r.Append(c.build(marker, log.MarkerRecord(0, true)), 1); err != nil {
			t.Fatal(err)
		}
		if err := r.CheckProducer(bumpingMarker(id, test.markerEpoch), nil); err != nil {
			t.Errorf("%s: the same marker again: %v", test.what, err)
		}
		if _, err := r.AppendVerified(batch, 1, v); !errors.Is(err, test.want) {
			t.Errorf("%s: %v, want %v", test.what, err, test.want)
		}
	}
	if err := r.CheckProducer(bumpingMarker(2, 1), nil); !errors.Is(err, log.ErrInvalidProducerEpoch) {
		t.Errorf("a marker whose epoch is in use: %v", err)
	}
}

// A verification is only valid in the leader epoch in which it was made, because markers
// that other leaders write do not invalidate it.
func TestVerificationOfAnEarlierLeader(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, 1)
	r := c.replica(0)
	batch := c.batch(log.BatchOptions{ProducerID: 7, ProducerEpoch: 1, Transactional: true}, "in a transaction")
	v, err := r.Verify(batch, true)
	if err != nil {
		t.Fatal(err)
	}
	offsets := log.ProducerBatch{ProducerID: 7, ProducerEpoch: 1, BaseSequence: -1, Transactional: true, MustVerify: true, Verification: v}
	if err := r.CheckProducer(offsets, nil); err != nil {
		t.Errorf("while it leads: %v", err)
	}
	check := func(what string) {
		t.Helper()
		if err := r.CheckProducer(offsets, nil); !errors.Is(err, replication.ErrNotLeader) {
			t.Errorf("%s: %v", what, err)
		}
		if _, err := r.AppendVerified(batch, 1, v); !errors.Is(err, replication.ErrNotLeader) {
			t.Errorf("%s, a batch: %v", what, err)
		}
	}
	c.elect(1, 0, 1)
	c.wait("broker 1 to lead", func() bool { return c.replica(1).State().Leading })
	check("deposed")
	c.elect(0, 0, 1)
	c.wait("broker 0 to lead again", func() bool { return r.State().Leading })
	check("leading again")
}

// A caller's own queue counts as if it were appended.
func TestCheckProducer(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, 1)
	r := c.replica(0)
	v, err := r.Verify(log.Batch{ProducerID: 7, ProducerEpoch: 1, BaseSequence: -1}, true)
	if err != nil {
		t.Fatal(err)
	}
	records := func(v *log.Verification) log.ProducerBatch {
		return log.ProducerBatch{ProducerID: 7, ProducerEpoch: 1, Base: -1, BaseSequence: -1, Transactional: true, MustVerify: true, Verification: v}
	}
	marker := func(epoch int16, coordinatorEpoch int32) log.ProducerBatch {
		return log.ProducerBatch{ProducerID: 7, ProducerEpoch: epoch, Base: -1, Control: true, Bumping: true, CoordinatorEpoch: coordinatorEpoch}
	}
	older, last := records(v), records(nil)
	older.ProducerEpoch = 0
	last.ProducerEpoch = math.MaxInt16
	type queue = []log.ProducerBatch
	for _, test := range []struct {
		what    string
		earlier queue
		batch   log.ProducerBatch
		want    error
	}{
		{"verified records", nil, records(v), nil},
		{"records that are not verified", nil, records(nil), log.ErrInvalidTxnState},
		{"more records of a transaction", queue{records(v)}, records(nil), nil},
		{"records after the previous transaction's marker", queue{marker(1, 0)}, records(v), nil},
		{"records after a marker of another transaction", queue{marker(0, 0)}, records(v), log.ErrInvalidTxnState},
		{"records after those of an older producer epoch", queue{older}, records(v), nil},
		{"records after their marker", queue{records(v), marker(2, 0)}, records(v), log.ErrInvalidProducerEpoch},
		{"a repeated marker", queue{marker(1, 0)}, marker(1, 1), nil},
		{"a marker whose epoch is in use", queue{records(v)}, marker(1, 0), log.ErrInvalidProducerEpoch},
		{"a marker of the very last epoch, which is in use", queue{last}, marker(math.MaxInt16, 0), nil},
		{"a marker of an earlier coordinator", queue{marker(1, 1)}, marker(1, 0), log.ErrCoordinatorFenced},
	} {
		if err := r.CheckProducer(test.batch, test.earlier); !errors.Is(err, test.want) {
			t.Errorf("%s: %v, want %v", test.what, err, test.want)
		}
	}
}

func TestVerifications(t *testing.T) {
	verify := func(c *cluster, b log.Batch) *log.Verification {
		c.t.Helper()
		v, err := c.replica(0).Verify(b, false)
		c.want("the error of the verification", err, nil)
		return v
	}
	appends := func(c *cluster, b log.Batch, v *log.Verification, want error) {
		c.t.Helper()
		if _, err := c.replica(0).AppendVerified(b, -1, v); !errors.Is(err, want) {
			c.t.Errorf("the batch with sequence %d gets %v, want %v", b.BaseSequence, err, want)
		}
	}
	rules(t, map[string]func(c *cluster){
		"a batch must not overtake an earlier one that is being verified": func(c *cluster) {
			first, second := c.transactional(3, "a"), c.transactional(4, "b")
			verify(c, second)
			v := verify(c, first)
			appends(c, second, verify(c, second), log.ErrOutOfOrderSequence)
			appends(c, first, v, nil)
		},
		"a new producer epoch replaces the verification of the old one": func(c *cluster) {
			old, next := c.transactional(0, "a"), c.batch(log.BatchOptions{ProducerID: 7, ProducerEpoch: 1, Transactional: true}, "b")
			ofOld, ofNext := verify(c, old), verify(c, next)
			appends(c, old, ofOld, log.ErrInvalidTxnState)
			appends(c, next, ofNext, nil)
		},
		"a queued batch opens a transaction, and a queued marker ends it": func(c *cluster) {
			c.must(0, -1, "a")
			c.slowDisk(0, time.Second)
			c.queue(c.transactional(0, "b"))
			c.want("the next batch needs a verification", verify(c, c.transactional(1, "c")) != nil, false)
			time.Sleep(time.Minute)
			c.queue(c.abort())
			c.want("after the marker it needs one", verify(c, c.transactional(1, "c")) != nil, true)
			offsets := log.ProducerBatch{ProducerID: 7, BaseSequence: -1, Transactional: true, MustVerify: true}
			c.want("the error of late offsets", c.replica(0).CheckProducer(offsets, nil), log.ErrInvalidTxnState)
		},
		"a new leader epoch needs a new verification": func(c *cluster) {
			b := c.transactional(0, "a")
			offsets := log.ProducerBatch{ProducerID: 7, BaseSequence: -1, Transactional: true, MustVerify: true, Verification: verify(c, b)}
			c.elect(0, 0, 1, 2)
			c.want("the error with the old one", c.replica(0).CheckProducer(offsets, nil), replication.ErrNotLeader)
			c.want("the error of a follower", c.replica(1).CheckProducer(log.ProducerBatch{}, nil), replication.ErrNotLeader)
			appends(c, b, verify(c, b), nil)
		},
		"a marker waits for the followers, and one that bumps needs an unused epoch": func(c *cluster) {
			c.cutOff(2)
			c.queue(c.transactional(0, "a"))
			_, err := c.replica(0).AppendMarker(c.abort(), true)
			c.want("the epoch is refused", errors.Is(err, log.ErrInvalidProducerEpoch), true)
			p, err := c.replica(0).AppendMarker(c.abort(), false)
			c.want("the error", err, nil)
			c.wantResult(p, 1, replication.ErrTimedOut)
		},
	})
}
