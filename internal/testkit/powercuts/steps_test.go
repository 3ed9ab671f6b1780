package powercuts

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
)

const (
	ms = time.Millisecond
	// off is the default of flush.messages and flush.ms.
	off = math.MaxInt64
)

// A step is one thing that a user's test does. Topics and brokers are given by their index.
type step interface{ play(*history) }

type (
	// send writes one record. Unless it is awaited, the next step begins while it is under way.
	send struct {
		Topic              int
		AcksAll, IsAwaited bool
	}
	emptyTopic struct {
		Topic     int
		IsAwaited bool
	}
	setFlushMessages struct {
		Topic int
		Value int64
	}
	setFlushMs struct {
		Topic int
		Value int64
	}
	setDisk struct {
		Brokers []int
		Disk    minikafka.Disk
	}
	// delayLink lets high watermarks arrive later than their records.
	delayLink struct {
		From, To int
		By       time.Duration
	}
	crashAndRestart struct{ Broker int }
	sleep           struct{ For time.Duration }
)

// generator makes the steps for a cluster of some size.
type generator struct {
	random          *rand.Rand
	brokers, topics int
}

// oneOf chooses a value. One that is given twice is twice as likely.
func oneOf[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

func newGenerator(seed uint64) *generator {
	r := rand.New(rand.NewPCG(seed, 0))
	return &generator{random: r, brokers: oneOf(r, 1, 1, 3), topics: oneOf(r, 1, 2)}
}

func (g *generator) steps() (steps []step) {
	for topic := range g.topics {
		steps = append(steps, g.flushMs(topic), g.flushMessages(topic))
	}
	for range 4 + g.random.IntN(12) {
		steps = append(steps, oneOf(g.random, g.send, g.send, g.sleep, g.setDisk, g.rareStep)())
	}
	// This ending makes it likely that the power fails while a sync is due or under way.
	ending := []step{g.setDisk(), g.send(), g.sleep()}
	if g.random.IntN(4) == 0 {
		ending = append(ending, g.crash(), g.sleep())
	}
	return append(steps, ending[g.random.IntN(3):]...)
}

func (g *generator) rareStep() step {
	topic := g.random.IntN(g.topics)
	empty := emptyTopic{topic, g.mostly()}
	choices := []step{empty, empty, g.flushMs(topic), g.flushMessages(topic), g.crash()}
	if g.brokers > 1 {
		order := g.random.Perm(g.brokers)
		choices = append(choices, delayLink{order[0], order[1], oneOf(g.random, 0, 10*ms, 60*ms)})
	}
	return oneOf(g.random, choices...)
}

func (g *generator) mostly() bool { return oneOf(g.random, true, true, false) }

func (g *generator) send() step {
	return send{Topic: g.random.IntN(g.topics), AcksAll: oneOf(g.random, true, false), IsAwaited: g.mostly()}
}

func (g *generator) sleep() step {
	return sleep{oneOf(g.random, ms, 10*ms, 50*ms, 150*ms, 400*ms, 1500*ms)}
}

func (g *generator) crash() step { return crashAndRestart{g.random.IntN(g.brokers)} }

func (g *generator) flushMs(topic int) step {
	return setFlushMs{topic, oneOf[int64](g.random, off, 0, 0, 100, 100, 1000)}
}

func (g *generator) flushMessages(topic int) step {
	return setFlushMessages{topic, oneOf[int64](g.random, off, off, 1, 1, 1, 2, 3)}
}

func (g *generator) setDisk() step {
	slow := minikafka.Disk{
		SlowWrites: oneOf(g.random, 0, 0, 20*ms, 200*ms),
		SlowSyncs:  oneOf(g.random, 0, 300*ms, time.Minute, time.Minute),
	}
	failing := minikafka.Disk{FailSync: oneOf(g.random, 1, 1, 2)}
	all := g.random.Perm(g.brokers)
	return setDisk{Brokers: oneOf(g.random, all, all, all[:1]), Disk: oneOf(g.random, slow, slow, slow, failing)}
}

func (s send) play(h *history) {
	topic := h.topics[s.Topic]
	leader := h.leaderOf(topic)
	if leader == nil {
		return
	}
	r := &record{value: fmt.Sprint(topic.name, "-", len(topic.records)), sentAt: h.now()}
	topic.records = append(topic.records, r)
	produce := leader.Produce // with acks=1
	if s.AcksAll {
		produce = h.cluster.Produce
	}
	h.call(s.IsAwaited, func() {
		_, err := produce(topic.name, 0, minikafka.Values(r.value)...)
		if err == nil && h.leaderOf(topic) == leader {
			r.acknowledgedBy.Store(leader)
		}
	})
	waitsOnlyForLeader := !s.AcksAll || len(h.brokers) == 1
	if s.IsAwaited && waitsOnlyForLeader {
		h.checkTimeOfSend(topic, r, leader)
	}
}

func (s emptyTopic) play(h *history) {
	topic := h.topics[s.Topic]
	d := new(deletion)
	topic.deletions = append(topic.deletions, d)
	h.call(s.IsAwaited, func() {
		if engine.EmptyTopic(h.t.Context(), h.cluster, topic.name) == nil {
			d.endedAt.Store(new(h.now()))
		}
	})
}

func (s setFlushMessages) play(h *history) {
	if topic := h.topics[s.Topic]; h.configure(topic, "flush.messages", s.Value) {
		topic.flushMessages = s.Value
	}
}

func (s setFlushMs) play(h *history) {
	if topic := h.topics[s.Topic]; h.configure(topic, "flush.ms", s.Value) {
		topic.flushMs = max(s.Value, 1) // flush.ms=0 may take a millisecond.
		h.hasHadFlushMs = h.hasHadFlushMs || s.Value != off
	}
}

func (s setDisk) play(h *history) {
	for i, b := range h.brokers {
		if !slices.Contains(s.Brokers, i) || !b.isRunning() {
			continue
		}
		h.must(b.Disk(s.Disk))
		synctest.Wait()
		// The old disk can fail during this step, because the repair of another one lets records through.
		if b.isRunning() || !h.mayHaveFailedSync(b) {
			b.disk = s.Disk
			b.diskSetAt = h.now()
		}
	}
}

func (s delayLink) play(h *history) {
	h.must(h.cluster.Delay(h.brokers[s.From].Node, h.brokers[s.To].Node, s.By, 0))
}

func (s crashAndRestart) play(h *history) {
	b := h.brokers[s.Broker]
	if !b.isRunning() {
		return
	}
	h.must(b.Crash())
	b.crashes++
	if err := b.Restart(); err != nil && b.disk.SlowSyncs > 0 {
		h.hasUnreadyBroker = true
	} else {
		h.must(err)
	}
	b.startedAt = h.now()
}

func (s sleep) play(*history) { time.Sleep(s.For) }
