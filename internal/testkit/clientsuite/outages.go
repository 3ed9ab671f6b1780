package clientsuite

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
)

// Cases with paused, slow and cut-off brokers. They use Kafka's default timings, and run
// in virtual time.

// session is broker.session.timeout.ms, lag replica.lag.time.max.ms.
const (
	session = 9 * time.Second
	lag     = 30 * time.Second
)

func (e *Env) startAsKafka() *minikafka.Cluster {
	e.Helper()
	return e.start(minikafka.Brokers(3), minikafka.Topic(Topic, 1, minikafka.TopicConfig("min.insync.replicas", "2")),
		minikafka.KafkaTimings())
}

// leaderPausesBriefly: a leader that is paused for less than its session keeps its role.
// Records that are sent meanwhile are only late.
func leaderPausesBriefly(e *Env) {
	c := e.startAsKafka()
	p := e.safe()
	e.send(p, "before")
	leader := c.Leader(Topic, 0)
	leader.Pause()
	begin := time.Now()
	done := p.Send("during")
	time.AfterFunc(session/2, leader.Resume)
	if err := e.result("during", done); err != nil {
		e.Errorf("the record was refused: %v", err)
	}
	if took := time.Since(begin); took < session/2 {
		e.Errorf("the record was acknowledged after %v by a broker that was paused for %v", took, session/2)
	}
	if s := e.partition(); s.Leader != leader.ID() || s.LeaderEpoch != 0 || len(s.ISR) != 3 {
		e.Errorf("a short pause changed the leader or the ISR: %s", e.state())
	}
	e.checkLogs("before", "during")
}

// leaderPausesForLong: a leader that is paused for longer is replaced, and does not know it
// when it resumes. It still acknowledges the acks=1 records in its socket, and they are lost.
// Records that were sent with acks=all are kept.
func leaderPausesForLong(e *Env) {
	c := e.startAsKafka()
	one, all := e.once(AcksOne), e.safe()
	e.send(one, "before")
	e.send(all, "kept")
	old := c.Leader(Topic, 0)
	old.Pause()
	lost := one.Send("lost")
	if next := c.WaitLeader(Topic, 0); next == old {
		e.Fatalf("the paused broker still leads: %s", e.state())
	}
	e.pending("lost", lost)
	old.Resume()
	if err := e.result("lost", lost); err != nil {
		e.Errorf("the deposed leader refused the record: %v", err)
	}
	c.WaitISR(Topic, 0)
	e.send(all, "after")
	e.checkLogs("before", "kept", "after")
}

// followerPauses: a paused follower delays acks=all until it is fenced. When it resumes, it
// copies the missing records.
func followerPauses(e *Env) {
	c := e.startAsKafka()
	p := e.safe()
	e.send(p, "before")
	follower := e.followers()[0]
	follower.Pause()
	begin := time.Now()
	e.send(p, "during")
	if took := time.Since(begin); took < session-2*time.Second || took > session+3*time.Second {
		e.Errorf("acks=all took %v, want about the length of a session, %v", took, session)
	}
	if s := e.partition(); len(s.ISR) != 2 || s.LeaderEpoch != 0 {
		e.Errorf("without the follower: %s", e.state())
	}
	follower.Resume()
	c.WaitISR(Topic, 0)
	e.checkLogs("before", "during")
}

// flappingISR: followers leave the ISR while messages to them take longer than the allowed
// lag, and acks=all is refused. Then they return. No record that was acknowledged with
// acks=all is lost.
func flappingISR(e *Env) {
	c := e.startAsKafka()
	seen := e.witness()
	all, one := e.once(AcksAll), e.once(AcksOne)
	e.send(all, "start")
	want := []string{"start"}
	for _, round := range []string{"first", "second", "third"} {
		leader := c.Leader(Topic, 0)
		for _, f := range e.followers() {
			c.Delay(leader, f, 2*lag, 0) // the lag is checked every half of it
		}
		e.send(one, round) // without a record followers cannot be behind
		c.WaitISR(Topic, 0, leader.ID())
		e.refused(all, "refused", kerr.NotEnoughReplicas)
		c.Heal()
		c.WaitISR(Topic, 0)
		e.send(all, round+" again")
		want = append(want, round, round+" again")
	}
	seen.wait(want...)
	e.checkLogs(want...)
}

// leaderIsCutOff: a leader that is cut off from the other brokers still acknowledges acks=1,
// and those records are lost. It never acknowledges acks=all.
func leaderIsCutOff(e *Env) {
	c := e.startAsKafka()
	one, all := e.once(AcksOne), e.producer(ProducerConfig{Acks: AcksAll, Timeout: 10 * time.Minute})
	e.send(one, "before")
	e.send(all, "kept")
	old := c.Leader(Topic, 0)
	c.Split(old)
	e.send(one, "lost")
	never := all.Send("never acknowledged")
	c.Wait("another leader", func() bool { return e.partition().Leader != old.ID() })
	time.Sleep(10 * time.Second) // some clients wait for 30 s
	// Not with a client: it might have found the next leader by now.
	old.Produce(Topic, 0, minikafka.Values("lost, too")...)
	e.pending("never acknowledged", never)
	c.Produce(Topic, 0, minikafka.Values("by the next leader")...)
	c.Heal()
	if err := e.result("never acknowledged", never); err == nil {
		e.Errorf("the deposed leader acknowledged a record with acks=all")
	}
	c.WaitISR(Topic, 0)
	e.checkLogs("before", "kept", "by the next leader")
}

// diskOfLeaderFails: a leader whose disk fails halts, and another broker takes over. For a
// client with retries that is like a crash.
func diskOfLeaderFails(e *Env) {
	c := e.startAsKafka()
	p := e.safe()
	e.send(p, "before")
	old := c.Leader(Topic, 0)
	old.Disk(cluster.Disk{FailWrite: 1})
	e.send(p, "during")
	if old.State() != cluster.Halted {
		e.Errorf("the broker is %s", old.State())
	}
	old.Restart()
	c.WaitISR(Topic, 0)
	e.checkLogs("before", "during")
}

// lossyNetwork: if the network between brokers loses every fifth packet, acks=all is slow,
// but works.
func lossyNetwork(e *Env) {
	c := e.startAsKafka()
	p := e.safe()
	for _, from := range c.Brokers() {
		for _, to := range c.Brokers() {
			if from != to {
				c.Lose(from, to, 0.2)
			}
		}
	}
	want := make([]string, 50)
	for i := range want {
		want[i] = string(rune('a'+i/26)) + string(rune('a'+i%26))
		e.send(p, want[i])
	}
	c.Heal()
	c.WaitISR(Topic, 0)
	e.checkLogs(want...)
}
