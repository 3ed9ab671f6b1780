package replication_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/replication/fabric"
)

func TestAcksAllIsOnEveryMemberOfTheISR(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, 2)
	a := c.must(0, -1, "a", "b")
	if a.Base != 0 || a.Last != 1 || a.LeaderEpoch != 0 {
		t.Fatalf("appended %+v", a)
	}
	for _, id := range []int32{0, 1, 2} {
		if got := c.contents(id); got != "0:0:a 1:0:b" {
			t.Errorf("broker %d holds %q", id, got)
		}
	}
	c.wait("the high watermark to reach the followers", func() bool {
		return c.replica(1).State().HighWatermark == 2 && c.replica(2).State().HighWatermark == 2
	})
}

func TestAcksOneIsLostWithTheLeader(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, 2)
	c.must(0, -1, "kept")
	release := c.holds.Hold(c.id)
	c.must(0, 1, "lost")
	if hw := c.replica(0).State().HighWatermark; hw != 1 {
		t.Fatalf("high watermark %d with replication held", hw)
	}
	c.crash(0)
	release()
	c.elect(1, 1, 2)
	c.must(1, -1, "next")
	want := "0:0:kept 1:1:next"
	for _, id := range []int32{1, 2} {
		if got := c.contents(id); got != want {
			t.Errorf("broker %d holds %q, want %q", id, got, want)
		}
	}
	c.start(0)
	c.publishTo(0)
	c.waitSame()
	if got := c.contents(0); got != want {
		t.Errorf("the old leader holds %q, want %q", got, want)
	}
	c.wait("the old leader to be in the ISR", func() bool {
		return len(c.replica(1).State().ISR) == 3
	})
}

func TestAcksAllWaitsForHeldReplication(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, 2)
	release := c.holds.Hold(c.id)
	p, err := c.replica(0).Append(c.batch(plain(), "x"), -1)
	if err != nil {
		t.Fatal(err)
	}
	<-p.Stored()
	select {
	case <-p.Committed():
		t.Fatal("acknowledged before a follower has the record")
	default:
	}
	if a, err := p.Result(); !errors.Is(err, replication.ErrTimedOut) || a.Base != 0 {
		t.Fatalf("before a follower has the record: %+v, %v", a, err)
	}
	release()
	if a, err := c.outcome(p, -1); err != nil || a.Base != 0 {
		t.Fatalf("%+v, %v", a, err)
	}
}

func TestDeposedLeaderAnswersWithTheOffset(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, 2)
	release := c.holds.Hold(c.id)
	defer release()
	p, err := c.replica(0).Append(c.batch(plain(), "x"), -1)
	if err != nil {
		t.Fatal(err)
	}
	<-p.Stored()
	c.elect(1, 1, 2)
	if a, err := c.outcome(p, -1); !errors.Is(err, replication.ErrNotLeader) || a.Base != 0 {
		t.Fatalf("%+v, %v", a, err)
	}
	if _, err := c.produce(0, 1, "y"); !errors.Is(err, replication.ErrNotLeader) {
		t.Fatalf("append to a follower: %v", err)
	}
}

// TestDeposedWhileStoring deposes a leader while its disk writes a batch. The append ends
// when the disk has written, and is not acknowledged.
func TestDeposedWhileStoring(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, 2)
	writing, written := make(chan struct{}), make(chan struct{})
	c.mu.Lock()
	c.disk = func(id int32) error {
		if id == 0 {
			close(writing)
			<-written
		}
		return nil
	}
	c.mu.Unlock()
	p, err := c.replica(0).Append(c.batch(plain(), "x"), -1)
	if err != nil {
		t.Fatal(err)
	}
	<-writing
	c.mu.Lock()
	c.disk = nil
	c.mu.Unlock()
	elected := make(chan struct{})
	go func() {
		defer close(elected)
		c.elect(1, 1, 2)
	}()
	c.wait("the leader to be deposed", func() bool { return !c.replica(0).State().Leading })
	close(written)
	if a, err := c.outcome(p, -1); !errors.Is(err, replication.ErrNotLeader) {
		t.Fatalf("%+v, %v", a, err)
	}
	select {
	case <-elected:
	case <-time.After(deadline):
		t.Fatalf("no other leader in %v\n%s", deadline, c)
	}
	c.must(1, -1, "y")
	c.waitSame()
}

func TestNotEnoughReplicas(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, 2)
	c.must(0, -1, "a")
	c.crash(1)
	c.crash(2)
	c.change(func(a *replication.Assignment) { a.ISR = []int32{0} })
	c.publish()
	if err := c.replica(0).CheckAppend(-1); !errors.Is(err, replication.ErrNotEnoughReplicas) {
		t.Fatalf("acks=all with too small an ISR: %v", err)
	}
	c.must(0, 1, "b")
	s := c.replica(0).State()
	if s.LogEndOffset != 2 || s.HighWatermark != 1 {
		t.Fatalf("log end %d, high watermark %d, want 2 and 1", s.LogEndOffset, s.HighWatermark)
	}
	c.start(2)
	c.publishTo(2)
	c.wait("the ISR to grow", func() bool { return len(c.replica(0).State().ISR) == 2 })
	c.must(0, -1, "c")
	if hw := c.replica(0).State().HighWatermark; hw != 3 {
		t.Fatalf("high watermark %d", hw)
	}
}

func TestUncleanElectionLosesTheBatchWithTheLogStart(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		c.must(0, -1, "a")
		c.crash(1)
		c.change(func(a *replication.Assignment) { a.ISR = []int32{0, 2} })
		c.publish()
		c.must(0, -1, "b", "c", "d")
		if err := c.replica(0).RaiseLogStart(3); err != nil {
			t.Fatal(err)
		}
		c.start(1)
		c.electUnclean(1)
		c.must(1, 1, "e")
		c.wantEverywhere("0:0:a 1:1:e")
	})
}

// resetIntoABatch leaves broker 2 with a log that starts and ends at offset 4, within a batch that it
// never got. The log of broker 1 ends before that batch, and broker 0 is down.
func (c *cluster) resetIntoABatch() {
	c.t.Helper()
	c.must(0, -1, "a")
	c.must(0, -1, "b")
	c.crash(1)
	c.powerOff(2)
	c.change(func(a *replication.Assignment) { a.ISR = []int32{0} })
	c.publish()
	c.must(0, -1, "c", "d", "e")
	if err := c.replica(0).RaiseLogStart(4); err != nil {
		c.t.Fatal(err)
	}
	c.fabric.Delay(fabric.Broker(0), fabric.Broker(2), 10*time.Millisecond, 0)
	c.start(2)
	c.publish()
	c.wait("the reset", func() bool { return c.replica(2).State().LogEndOffset == 4 })
	c.crash(0)
	c.start(1)
}

func TestUncleanElectionAfterAResetIntoABatch(t *testing.T) {
	t.Parallel()
	for leader, want := range map[int32]string{1: "0:0:a 1:0:b 2:2:f", 2: "4:2:f"} {
		inBubble(t, func(_ *testing.T, c *cluster) {
			c.resetIntoABatch()
			c.electUnclean(leader)
			c.wantISR(leader, "[1 2]")
			c.elect(1, 1, 2)
			c.must(1, -1, "f")
			c.wantEverywhere(want)
		})
	}
}

// Broker 0 does not know that it was replaced. It counts a record on broker 1 that a power cut has taken since.
func TestWitnessExcusesALossBeforeTheCommit(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		c.fabric.Cut(fabric.Broker(0), fabric.Broker(2))
		p := c.queue(c.batch(plain(), "a"))
		synctest.Wait()
		c.powerOff(1)
		c.change(func(a *replication.Assignment) { a.Leader, a.ISR, a.LeaderEpoch = 1, []int32{1}, 1 })
		c.start(1)
		c.publishTo(1)
		c.fabric.Heal()
		if _, err := c.outcome(p, -1); err != nil {
			t.Fatal(err)
		}
	})
}

// The leader handles a follower's answer only after the follower has lost that record, and has said so.
func TestHelloOvertakesAnAnswer(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *cluster) {
		c.must(0, -1, "a")
		synctest.Wait()
		if err := c.brokers[1].db.Sync(); err != nil {
			t.Fatal(err)
		}
		late := make(chan struct{})
		c.brokers[0].late.Store(&late)
		c.must(0, 1, "b")
		synctest.Wait()
		c.powerOff(1)
		c.change(func(a *replication.Assignment) { a.ISR = []int32{0, 2} })
		c.start(1)
		c.publishTo(0)
		c.publishTo(1)
		synctest.Wait()
		close(late)
		time.Sleep(3 * c.timing.LagTime)
		c.wantEverywhere("0:0:a 1:0:b")
		c.wantISR(0, "[0 1 2]")
	})
}
