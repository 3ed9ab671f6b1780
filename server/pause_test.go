package server_test

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/faults"
)

// A paused leader is replaced. When it resumes it answers what clients have sent
// meanwhile from the role it still believes to have.
func TestPausedLeader(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, nil)
	c.createTopic("t", 1, 3, nil)
	leader := c.leader("t", 0)
	old := c.brokers[leader]
	conn := c.dial(leader)
	conn.ask(produceRequest("t", 0, -1, batch("first")))

	old.Pause()
	conn.send(produceRequest("t", 0, 1, batch("lost")))
	delete(c.brokers, leader)
	if next := c.leader("t", 0); next == leader {
		t.Fatal("the paused broker leads on")
	}
	conn.SetTimeout(50 * time.Millisecond)
	if _, err := conn.ReadFrame(); !errors.Is(err, rawclient.ErrTimeout) {
		t.Fatalf("a paused broker answers: %v", err)
	}
	conn.SetTimeout(waitLimit)
	c.brokers[leader] = old
	old.Resume()
	resp := conn.receive(produceRequest("t", 0, 1, nil)).(*kmsg.ProduceResponse)
	if p := resp.Topics[0].Partitions[0]; p.ErrorCode != 0 || p.BaseOffset != 1 {
		t.Errorf("after the pause: %+v", p)
	}
	replica := old.Replicas.Replica(c.id("t", 0))
	c.eventually("the stale leader follows, without its record", func() bool {
		s := replica.State()
		return !s.Leading && s.LogEndOffset == 1 && s.LeaderEpoch > 0
	})
}

// It keeps that role until it has handled those requests, even if the machine is slow.
func TestPausedLeaderOnASlowMachine(t *testing.T) {
	t.Parallel()
	handling := make(chan struct{})
	defer close(handling)
	c := newCluster(t, 3, nil, func(c *cluster) {
		c.batches = func(string, time.Time, []auditor.Append) { <-handling }
		c.faults = faults.NewSet([]kmsg.Key{kmsg.Produce}, func() {})
	})
	watcher := faults.Fault{APIs: []string{"Produce"}, Effect: faults.Observe, Count: faults.Always} // as Explore has one
	if _, err := c.faults.Trap(watcher, false); err != nil {
		t.Fatal(err)
	}
	c.createTopic("t", 1, 3, nil)
	leader := c.leader("t", 0)
	old, conn := c.brokers[leader], c.dial(leader)
	old.Pause()
	conn.send(produceRequest("t", 0, 1, batch("lost")))
	c.eventually("the request arrives", func() bool { return old.Producing(time.Now()) })
	delete(c.brokers, leader)
	c.leader("t", 0)
	c.brokers[leader] = old
	replica := old.Replicas.Replica(c.id("t", 0))

	old.Resume()
	time.Sleep(300 * time.Millisecond) // The handler takes this long.
	if !replica.State().Leading {
		t.Error("the broker has heard of its successor during the request")
	}
}

// A paused coordinator is replaced. When it resumes it does not refuse what its successor
// would do: its clients look for the successor.
func TestPausedCoordinator(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, map[string]string{"transaction.state.log.num.partitions": "1"})
	id, epoch := "tx", int16(-1)
	var producer int64
	begin := func() {
		c.eventually("a producer id", func() bool {
			q := kmsg.NewPtrInitProducerIDRequest()
			q.TransactionalID, q.TransactionTimeoutMillis = &id, 60_000
			resp, err := q.RequestWith(c.ctx(), c.kgo())
			if err != nil {
				t.Fatal(err)
			}
			producer, epoch = resp.ProducerID, resp.ProducerEpoch
			return resp.ErrorCode == 0
		})
	}
	begin()
	coordinator := c.leader("__transaction_state", 0)
	conn, old := c.dial(coordinator), c.brokers[coordinator]
	old.Pause()
	delete(c.brokers, coordinator)
	c.leader("__transaction_state", 0)
	begin() // in an epoch that the old coordinator does not know
	end := kmsg.NewPtrEndTxnRequest()
	end.Version, end.TransactionalID, end.ProducerID, end.ProducerEpoch = 5, id, producer, epoch
	conn.send(end)
	c.brokers[coordinator] = old
	old.Resume()
	if code := conn.receive(end).(*kmsg.EndTxnResponse).ErrorCode; code != kerr.NotCoordinator.Code {
		t.Errorf("after the pause: %v, want %v", kerr.ErrorForCode(code), kerr.NotCoordinator)
	}
}

func TestCrashOfAPausedBroker(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, nil)
	c.createTopic("t", 1, 1, nil)
	conn := c.dial(1)
	conn.ask(produceRequest("t", 0, 1, batch("kept")))
	c.brokers[1].Pause()
	conn.send(produceRequest("t", 0, 1, batch("never taken up")))
	c.crash(1)
	c.start(1)
	c.ready(1)
	c.leader("t", 0)
	if end := c.brokers[1].Replicas.Replica(c.id("t", 0)).State().LogEndOffset; end != 1 {
		t.Errorf("log end %d, want 1", end)
	}
}
