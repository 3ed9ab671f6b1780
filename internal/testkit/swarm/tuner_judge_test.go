package swarm

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// judge causes the faults in which the configs matter, while the clients go on working. It begins and ends with a repaired cluster.
func (t *tuner) judge() {
	for _, s := range t.unconfirmed {
		t.eventually("a config cannot be changed", func() error { return t.request(s) })
	}
	t.unconfirmed = nil
	t.judgeMinISR()
	t.repair()
	if t.on[powerCuts] && oneIn(t.rng, 2) {
		t.judgeFlush()
	} else {
		t.judgeElection()
	}
	t.repair()
}

func (t *tuner) judgeMinISR() {
	leader, followers := t.roles()
	release := t.shrinkISR(leader)
	t.checkMinISR(leader, 1, 1)
	for range 4 {
		var traffic sync.WaitGroup
		traffic.Go(func() { t.flood(leader) })
		t.must(t.change(t.anyLevel(minISRKnob)))
		traffic.Wait()
		t.checkMinISR(leader, 1, 1)
	}

	// One follower returns. On an uneven link, the controller's response to that can overtake the next change.
	controller, err := t.cluster().Controller()
	t.must(err)
	t.must(t.cluster().Delay(controller, t.broker(leader), 5*time.Millisecond, 30*time.Millisecond))
	t.must(t.cluster().Cut(t.broker(leader), t.broker(followers[0])))
	time.AfterFunc(time.Millisecond, release)
	raised := setting{minISRKnob, topicLevel}
	t.values[raised] = "3"
	t.must(t.request(raised))
	t.checkMinISR(leader, 1, 2)
	t.paths.take(minISRJudged)
	t.must(t.change(raised))
}

// checkMinISR writes with acks=all to a leader whose ISR is known to have a size between two bounds.
func (t *tuner) checkMinISR(leader int32, fewest, most int64) {
	minimum := t.number(minISRKnob, leader)
	err := t.append(leader, -1)
	if minimum <= fewest && err != nil || minimum > most && !errors.Is(err, kerr.NotEnoughReplicas) {
		t.fail("min.insync.replicas is not in force", "it is %d, and acks=all gets %v: %s", minimum, err, describe(t.state(tuned)))
	}
}

func (t *tuner) judgeElection() {
	leader, _ := t.roles()
	defer t.shrinkISR(leader)()
	t.must(t.change(t.anyLevel(uncleanKnob)))
	if len(t.state(tuned).ELR) > 0 { // Then the election would be clean.
		return
	}
	t.shutDown(leader)
	sleep(500)
	allowed := t.value(uncleanKnob, clusterLevel) == "true"
	if s := t.state(tuned); (s.Leader >= 0) != allowed {
		t.fail("unclean.leader.election.enable is not in force", "it is %t: %s", allowed, describe(s))
	}
	t.paths.take(electionJudged)
}

func (t *tuner) judgeFlush() {
	leader, _ := t.roles()
	victim := t.replica(tuned)
	for t.value(flushMessagesKnob, victim) == never && t.value(flushMsKnob, victim) == never {
		t.must(t.change(t.anyLevel(pick(t.rng, flushMessagesKnob, flushMsKnob))))
	}
	var syncedAfterMs int64
	if t.value(flushMessagesKnob, victim) == never {
		syncedAfterMs = t.number(flushMsKnob, victim)
	}
	t.must(t.append(leader, -1))
	end := t.state(tuned).HighWatermark
	sleep(int(syncedAfterMs) + 1)

	defer t.hold(tuned)() // so that the victim cannot copy the record again
	t.tell(tuned, "power off %d", victim)
	t.must(t.broker(victim).PowerOff())
	t.start(t.broker(victim))
	if s := t.state(tuned); s.Log(victim).LogEnd < end {
		t.fail("a flush config is not in force", "broker %d has lost a record after %d ms: %s", victim, syncedAfterMs, describe(s))
	}
	t.paths.take(flushJudged)
}

func (t *tuner) roles() (leader int32, followers []int32) {
	s := t.state(tuned)
	return s.Leader, slices.DeleteFunc(slices.Clone(s.Replicas), func(id int32) bool { return id == s.Leader })
}

// shrinkISR leaves the leader alone in the ISR, until release is called.
func (t *tuner) shrinkISR(leader int32) (release func()) {
	release = t.hold(tuned)
	t.must(t.append(leader, 1))
	t.eventually("the ISR does not shrink", func() error {
		if s := t.state(tuned); len(s.ISR) > 1 {
			return fmt.Errorf("%v is held: %s", tuned, describe(s))
		}
		return nil
	})
	sleep(1) // The leader may hear of it only now.
	return release
}

// flood keeps a leader busy for a moment. Any goroutine may call it.
func (t *tuner) flood(leader int32) {
	for range 8 {
		_ = t.append(leader, -1) // The minimum is changing, so any result is right.
		time.Sleep(300 * time.Microsecond)
	}
}

func (t *tuner) append(leader int32, acks int16) error {
	q := produceRequest(9, tuned, rawclient.NewBatch(fmt.Sprint(t.model.serial.Add(1))).At(time.Now().UnixMilli()))
	q.Acks = acks
	_, err := t.newClient("tuner", nil).askBroker(leader, q)
	return err
}
