package fabric

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/base/durations"
)

// Cut stops messages from one node to the other, including answers to calls in the
// other direction.
func (f *Fabric) Cut(from, to Node) {
	f.change(func() { f.link(link{from, to}).Cut = true })
}

// change calls fn under the lock, and wakes the calls that wait.
func (f *Fabric) change(fn func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	fn()
	f.changed.Signal()
}

// Split cuts all links between nodes of different groups, in both directions. Nodes in no
// group keep all their links.
func (f *Fabric) Split(groups ...[]Node) {
	f.change(func() {
		for i, group := range groups {
			for _, b := range slices.Concat(groups[:i]...) {
				for _, a := range group {
					f.link(link{a, b}).Cut, f.link(link{b, a}).Cut = true, true
				}
			}
		}
	})
}

// Delay delays messages from one node to the other by d and a random part of jitter. 0 and
// 0 end the delay.
func (f *Fabric) Delay(from, to Node, d, jitter time.Duration) {
	f.change(func() {
		s := f.link(link{from, to})
		s.Delay = min(d, durations.Forever)
		s.Jitter = min(jitter, durations.Forever)
	})
}

// Lose loses a share (0 to 1) of the packets from one node to the other; 0 ends the loss.
// Over TCP a loss is a delay: a packet is sent again after [RetransmitAfter], then after
// twice that, and so on. If it is lost [Retransmits] more times the connection breaks, and
// the call gets ErrReset.
func (f *Fabric) Lose(from, to Node, share float64) {
	f.change(func() { f.link(link{from, to}).Loss = share })
}

// How TCP sends lost packets again: the shortest retransmission timeout of Linux, and the
// number of attempts. Linux makes more (tcp_retries2), but Kafka's requests time out
// before, with the same result.
const (
	RetransmitAfter = 200 * time.Millisecond
	Retransmits     = 6
)

// Seed seeds the random delays and losses of links that have no fault yet.
func (f *Fabric) Seed(seed uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.seed = seed
}

// Heal ends all faults of all links. Delayed messages arrive at once. Paused nodes stay
// paused.
func (f *Fabric) Heal() {
	f.change(func() {
		for _, s := range f.links {
			close(s.healed)
		}
		f.links = map[link]*linkState{}
	})
}

// Quality is the set of faults of a link.
type Quality struct {
	Cut           bool
	Delay, Jitter time.Duration
	Loss          float64
}

// Break gives links this quality. Each leads from its first node to its second.
func (f *Fabric) Break(links [][2]Node, q Quality) {
	f.change(func() {
		for _, ends := range links {
			f.link(link{ends[0], ends[1]}).Quality = q
		}
	})
}

// Mend is [Fabric.Heal] for some links.
func (f *Fabric) Mend(links [][2]Node) {
	f.change(func() {
		for _, ends := range links {
			if s := f.links[link{ends[0], ends[1]}]; s != nil {
				close(s.healed)
				delete(f.links, link{ends[0], ends[1]})
			}
		}
	})
}

// SlowLink is a link that delays or loses messages.
type SlowLink struct {
	From, To      Node
	Delay, Jitter time.Duration
	Loss          float64
}

// Slow returns the links that delay or lose messages, in no particular order.
func (f *Fabric) Slow() []SlowLink {
	f.mu.Lock()
	defer f.mu.Unlock()
	var all []SlowLink
	for l, s := range f.links {
		if s.Delay > 0 || s.Jitter > 0 || s.Loss > 0 {
			all = append(all, SlowLink{From: l.from, To: l.to, Delay: s.Delay, Jitter: s.Jitter, Loss: s.Loss})
		}
	}
	return all
}

// Pause stops all messages from and to the node until Resume.
func (f *Fabric) Pause(n Node) { f.change(func() { f.paused[n] = true }) }

// Resume ends Pause.
func (f *Fabric) Resume(n Node) { f.change(func() { delete(f.paused, n) }) }

// linkState holds the faults of one link, in one direction, until it is healed.
type linkState struct {
	Quality
	random *rand.Rand
	healed chan struct{} // closed by Heal
	// lastArrival is when the last of the delayed messages arrives.
	lastArrival time.Time
}

// link returns the state of a link, a new one if needed. The caller holds f.mu.
func (f *Fabric) link(l link) *linkState {
	s := f.links[l]
	if s == nil {
		s = &linkState{random: rand.New(rand.NewPCG(f.seed, l.number())), healed: make(chan struct{})}
		f.links[l] = s
	}
	return s
}

// number returns a different number for each link.
func (l link) number() uint64 { return l.from.number()<<32 | l.to.number() }

func (n Node) number() uint64 { return uint64(n.Role)<<24 ^ uint64(uint32(n.ID)) }

// trip is what happens to one message on a link. The zero value means that it arrives at
// once.
type trip struct {
	takes  time.Duration
	breaks bool // the connection breaks after that time
	healed <-chan struct{}
}

// drawTrip decides at random what happens to one message. The caller holds f.mu.
func (f *Fabric) drawTrip(l link) trip {
	s := f.links[l]
	if s == nil {
		return trip{}
	}
	t := s.drawTrip()
	if arrival := time.Now().Add(t.takes); arrival.After(s.lastArrival) {
		s.lastArrival = arrival
	}
	return t
}

func (s *linkState) drawTrip() trip {
	takes := s.Delay
	if s.Jitter > 0 {
		takes += time.Duration(s.random.Int64N(int64(s.Jitter) + 1))
	}
	again := RetransmitAfter
	for n := 0; s.Loss > 0 && s.random.Float64() < s.Loss; n++ {
		takes += again
		if n == Retransmits {
			return trip{takes: takes, breaks: true, healed: s.healed}
		}
		again *= 2
	}
	if takes == 0 {
		return trip{}
	}
	return trip{takes: takes, healed: s.healed}
}
