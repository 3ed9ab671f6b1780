package explanations

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/minikafka/minikafka"
)

const (
	ms      = time.Millisecond
	topic   = "orders"
	brokers = 3
	acksAll = -1
	// theLeader stands for the broker that leads when a step is played.
	theLeader = -1
)

// script is a history before it is played. The topic's replicas are on the first brokers.
type script struct {
	Replicas, MinISR          int
	AllowsUnclean, SyncsEvery bool
	// IsRepaired is set if all brokers and links work again before the audit.
	IsRepaired bool
	steps      []step
}

func (s script) String() string {
	return fmt.Sprintf("replicas=%d min.insync.replicas=%d unclean=%t flush=%t repaired=%t", s.Replicas, s.MinISR, s.AllowsUnclean, s.SyncsEvery, s.IsRepaired)
}

// A step is one thing that a user's test does. It reports false if the cluster's state does not allow it.
type step interface{ play(*history) bool }

type (
	// send makes one request with one record. The next step begins while it is under way.
	send struct {
		Value  string
		Broker int32
		Acks   int16
		// Age is how long the record has waited in its producer.
		Age time.Duration
	}
	// stop names its fault as the audit does.
	stop struct {
		Broker int32
		How    string
	}
	// bringBack restarts or resumes a broker.
	bringBack struct{ Broker int32 }
	isolate   struct{ Broker int32 }
	cut       struct{ From, To int32 }
	hold      struct{}
	// heal restores all links, and ends a hold.
	heal  struct{}
	elect struct{ IsForced bool }
	sleep struct{ For time.Duration }
)

// The ways to stop a broker.
const (
	crashed   = "crashed"
	lostPower = "lost power"
	shutDown  = "shut down"
	hung      = "hung"
)

// oneOf chooses a value. One that is given twice is twice as likely.
func oneOf[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

func generate(seed uint64) script {
	r := rand.New(rand.NewPCG(seed, 0))
	s := script{
		Replicas: oneOf(r, 1, 2, 3, 3, 3), AllowsUnclean: r.IntN(4) == 0, SyncsEvery: r.IntN(6) == 0, IsRepaired: r.IntN(5) > 0,
	}
	s.MinISR = min(oneOf(r, 1, 2), s.Replicas)
	for n := 6 + r.IntN(14); len(s.steps) < n; {
		s.steps = append(s.steps, nextSteps(r, len(s.steps))...)
	}
	return s
}

func nextSteps(r *rand.Rand, number int) []step {
	order := r.Perm(brokers)
	broker, other := int32(order[0]), int32(order[1])
	target := oneOf(r, broker, theLeader)
	switch r.IntN(20) {
	case 0, 1, 2, 3, 4, 5:
		return []step{send{
			Value: fmt.Sprint("order-", number), Broker: oneOf(r, target, theLeader),
			Acks: oneOf[int16](r, 0, 1, 1, acksAll, acksAll), Age: oneOf(r, 0, 0, 0, time.Second),
		}}
	case 6, 7, 8, 9:
		return []step{stop{target, oneOf(r, crashed, crashed, lostPower, lostPower, shutDown, hung, hung)}}
	case 10, 11, 12:
		return []step{bringBack{broker}}
	case 13, 14:
		return []step{oneOf[step](r, isolate{target}, isolate{target}, cut{broker, other}, cut{broker, other}, hold{}, heal{}, heal{})}
	case 15:
		return []step{bringBack{broker}, elect{IsForced: r.IntN(4) > 0}}
	case 16:
		return []step{stop{broker, lostPower}, stop{other, lostPower}, stop{int32(order[2]), oneOf(r, lostPower, lostPower, crashed)}, bringBack{other}}
	}
	return []step{sleep{oneOf(r, 20*ms, 300*ms, 700*ms, 1500*ms)}}
}

func (s send) play(h *history) bool {
	broker := h.resolve(s.Broker)
	if broker < 0 {
		return false
	}
	return h.send(s, broker)
}

func (s stop) play(h *history) bool {
	broker := h.resolve(s.Broker)
	if broker < 0 {
		return false
	}
	node := h.brokers[broker]
	isKilled := node.State() == minikafka.Paused && (s.How == crashed || s.How == lostPower)
	if node.State() != minikafka.Running && !isKilled {
		return false
	}
	h.endFaults(func(f *fault) bool { return f.isOfNode(broker) })
	h.beginFault(s.How, broker)
	err := map[string]func() error{crashed: node.Crash, lostPower: node.PowerOff, shutDown: node.Shutdown, hung: node.Pause}[s.How]()
	if node.State() != minikafka.ShutDown { // A broker that is cut off cannot move its leaderships, and stops all the same.
		h.must(err)
	}
	return true
}

func (s bringBack) play(h *history) bool {
	node := h.brokers[s.Broker]
	if node.State() == minikafka.Running {
		return false
	}
	h.endFaults(func(f *fault) bool { return f.isOfNode(s.Broker) })
	if node.State() == minikafka.Paused {
		h.must(node.Resume())
	} else {
		h.must(node.Restart())
	}
	return true
}

func (s isolate) play(h *history) bool {
	broker := h.resolve(s.Broker)
	if broker < 0 {
		return false
	}
	h.beginFault(isolated, broker)
	h.must(h.cluster.Split(h.brokers[broker]))
	return true
}

func (s cut) play(h *history) bool {
	h.beginFault(linkCut, s.From, s.To)
	h.must(h.cluster.Cut(h.brokers[s.From], h.brokers[s.To]))
	return true
}

func (hold) play(h *history) bool {
	release, err := h.cluster.HoldReplication(topic, 0)
	h.must(err)
	h.beginFault(held)
	h.releases = append(h.releases, release)
	return true
}

func (heal) play(h *history) bool {
	h.endFaults(func(f *fault) bool { return slices.Contains([]string{isolated, linkCut, held}, f.how) })
	h.must(h.cluster.Heal())
	for _, release := range h.releases {
		release()
	}
	h.releases = nil
	return true
}

func (s elect) play(h *history) bool {
	began := time.Now()
	_, err := h.cluster.Elect(topic, 0, s.IsForced)
	if err == nil && s.IsForced {
		h.forced = append(h.forced, span{began, time.Now()})
	}
	return err == nil
}

func (s sleep) play(*history) bool {
	time.Sleep(s.For)
	return true
}
