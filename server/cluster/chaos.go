package cluster

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/replication/fabric"
)

// Mishap is a kind of fault that [Cluster.Chaos] causes.
type Mishap string

// The kinds of faults of [Cluster.Chaos]. Each is repaired after a while.
const (
	// MishapCrash, MishapPowerOff and MishapShutdown end a broker, which is restarted.
	MishapCrash    Mishap = "crash"
	MishapPowerOff Mishap = "power-off"
	MishapShutdown Mishap = "shutdown"
	// MishapPause pauses a broker.
	MishapPause Mishap = "pause"
	// MishapReset resets the connections of a broker's clients.
	MishapReset Mishap = "reset"
	// MishapLostAnswers makes a broker lose some answers to Produce.
	MishapLostAnswers Mishap = "lost answers"
	// MishapIsolate cuts a broker off from all other nodes, MishapOrphan only from the
	// controllers, and MishapCut stops messages from one broker to another.
	MishapIsolate Mishap = "isolate"
	MishapOrphan  Mishap = "orphan"
	MishapCut     Mishap = "cut"
	// MishapDelay and MishapLoss make the links of a broker slow or lossy.
	MishapDelay Mishap = "delay"
	MishapLoss  Mishap = "loss"
	// MishapSlowDisk makes a broker's disk slow, MishapBadDisk makes it fail.
	MishapSlowDisk Mishap = "slow disk"
	MishapBadDisk  Mishap = "bad disk"
	// MishapCrashController, MishapPauseController and MishapIsolateController
	// are faults of controllers.
	MishapCrashController   Mishap = "crash controller"
	MishapPauseController   Mishap = "pause controller"
	MishapIsolateController Mishap = "isolate controller"
)

// Mishaps are all kinds of faults.
func Mishaps() []Mishap {
	return []Mishap{
		MishapCrash, MishapPowerOff, MishapShutdown, MishapPause, MishapReset, MishapLostAnswers,
		MishapIsolate, MishapOrphan, MishapCut, MishapDelay, MishapLoss, MishapSlowDisk, MishapBadDisk,
		MishapCrashController, MishapPauseController, MishapIsolateController,
	}
}

// ofController reports whether the fault is one of a controller.
func (m Mishap) ofController() bool {
	return m == MishapCrashController || m == MishapPauseController || m == MishapIsolateController
}

// ofLinks reports whether the fault is one of links.
func (m Mishap) ofLinks() bool {
	return slices.Contains([]Mishap{MishapIsolate, MishapOrphan, MishapCut, MishapDelay, MishapLoss, MishapIsolateController}, m)
}

// ChaosOptions configure [Cluster.Chaos].
type ChaosOptions struct {
	// For is how long the chaos lasts. It must be set.
	For time.Duration
	// Every is the mean time from one fault to the next, by default a twentieth of
	// For, and Lasting the mean time that a fault lasts, by default half of Every.
	Every, Lasting time.Duration
	// Kinds are the faults to choose from, by default all [Mishaps].
	Kinds []Mishap
	// AtOnce is how many brokers may be broken at the same time, by default one. A
	// broker counts until it is in sync again in all its partitions. So with one at a
	// time, three replicas and min.insync.replicas=2, no record that was acknowledged
	// with acks=all is lost. In addition there may be one fault of a controller and one
	// of links.
	AtOnce int
}

// ChaosStep is one fault of a schedule.
type ChaosStep struct {
	// At is the planned start, from the start of the chaos. For is how long it lasts.
	At, For time.Duration
	Kind    Mishap
	// Node is the id of the broker or controller; To of another broker.
	Node, To int32
	// Delay is for slow links and disks, Share for lossy links and lost answers.
	Delay time.Duration
	Share float64
	// Nth is the write at which a bad disk fails.
	Nth int
}

// node is the broker or controller that the step is about.
func (s ChaosStep) node() fabric.Node {
	if s.Kind.ofController() {
		return fabric.Controller(s.Node)
	}
	return fabric.Broker(s.Node)
}

func (s ChaosStep) String() string {
	kind := strings.TrimSuffix(string(s.Kind), " controller")
	text := fmt.Sprintf("%8v  %-12s %v", s.At, kind, s.node())
	switch s.Kind {
	case MishapCut:
		text += fmt.Sprintf(" to broker %d", s.To)
	case MishapDelay, MishapSlowDisk:
		text += fmt.Sprintf(" by %v", s.Delay)
	case MishapLoss, MishapLostAnswers:
		text += fmt.Sprintf(", a share of %g", s.Share)
	case MishapBadDisk:
		text += fmt.Sprintf(" at write %d", s.Nth)
	default:
	}
	if s.Kind != MishapReset {
		text += fmt.Sprintf(" for %v", s.For)
	}
	return text
}

// withDefaults checks the options and sets defaults.
func (o ChaosOptions) withDefaults(brokers int) (ChaosOptions, error) {
	o.Every = cmp.Or(o.Every, o.For/20)
	o.Lasting = cmp.Or(o.Lasting, o.Every/2)
	o.AtOnce = cmp.Or(o.AtOnce, 1)
	if len(o.Kinds) == 0 {
		o.Kinds = Mishaps()
	}
	if brokers < 2 {
		o.Kinds = slices.DeleteFunc(slices.Clone(o.Kinds), func(m Mishap) bool { return m == MishapCut })
	}
	switch {
	case o.For <= 0:
		return o, fmt.Errorf("%w: Chaos: For is %v: set how long the chaos lasts", ErrArgument, o.For)
	case o.Every < 0 || o.Lasting < 0:
		return o, fmt.Errorf("%w: Chaos: Every is %v and Lasting %v: they must not be negative", ErrArgument, o.Every, o.Lasting)
	case o.AtOnce < 0 || o.AtOnce > brokers:
		return o, fmt.Errorf("%w: Chaos: AtOnce is %d: it must be between 1 and %d, the number of brokers", ErrArgument, o.AtOnce, brokers)
	case len(o.Kinds) == 0:
		return o, fmt.Errorf("%w: Chaos: a single broker has no links to cut", ErrArgument)
	}
	for _, k := range o.Kinds {
		if !slices.Contains(Mishaps(), k) {
			return o, fmt.Errorf("%w: Chaos: unknown kind %q: Mishaps lists them", ErrArgument, k)
		}
	}
	return o.bounded()
}

// maxChaosSteps limits the memory of a schedule, which is planned in advance.
const maxChaosSteps = 10_000_000

// bounded limits the durations, so that a schedule neither overflows nor fills the memory.
func (o ChaosOptions) bounded() (ChaosOptions, error) {
	o.For = min(o.For, durations.Forever)
	o.Every = max(o.Every, time.Millisecond)
	o.Lasting = max(min(o.Lasting, durations.Forever), time.Millisecond)
	if o.For/o.Every > maxChaosSteps {
		return o, fmt.Errorf("%w: Chaos: a fault every %v for %v is more than %d faults: shorten For",
			ErrArgument, o.Every, o.For, maxChaosSteps)
	}
	return o, nil
}

// chaosStream separates the random numbers of schedules from others of the same seed.
const chaosStream = 0xc4a05

// schedule plans the chaos. It depends on its arguments alone.
func schedule(seed uint64, o ChaosOptions, brokers, controllers []int32) []ChaosStep {
	r := rand.New(rand.NewPCG(seed, chaosStream))
	var steps []ChaosStep
	at := time.Duration(0)
	for {
		at += time.Duration(min(r.ExpFloat64()*float64(o.Every), math.MaxInt64/4)).Round(time.Millisecond)
		if at >= o.For {
			return steps
		}
		s := ChaosStep{
			At: at, For: (o.Lasting/2 + time.Duration(r.Int64N(int64(o.Lasting)))).Round(time.Millisecond),
			Kind: o.Kinds[r.IntN(len(o.Kinds))],
		}
		// Every step draws all of them, so that options change the schedule as little as possible.
		from := r.Perm(len(brokers))
		controller := controllers[r.IntN(len(controllers))]
		s.Node = brokers[from[0]]
		delays := []time.Duration{5 * time.Millisecond, 50 * time.Millisecond, 500 * time.Millisecond, 5 * time.Second}
		shares := []float64{0.01, 0.1, 0.3}
		delay := delays[r.IntN(len(delays))]
		share := shares[r.IntN(len(shares))]
		nth := 1 + r.IntN(10)
		switch s.Kind {
		case MishapCut:
			s.To = brokers[from[1]]
		case MishapDelay, MishapSlowDisk:
			s.Delay = delay
		case MishapLoss, MishapLostAnswers:
			s.Share = share
		case MishapBadDisk:
			s.Nth = nth
		case MishapReset:
			s.For = 0
		case MishapCrashController, MishapPauseController, MishapIsolateController:
			s.Node = controller
		default:
		}
		steps = append(steps, s)
	}
}

// brokers are the ids of the brokers that the step breaks.
func (s ChaosStep) brokers() []int32 {
	switch {
	case s.Kind.ofController(), s.Kind == MishapReset:
		return nil
	case s.Kind == MishapCut:
		return []int32{s.Node, s.To}
	default:
		return []int32{s.Node}
	}
}

// links returns the links among the nodes that the step breaks, each in one direction.
func (s ChaosStep) links(nodes []fabric.Node) [][2]fabric.Node {
	node := s.node()
	if s.Kind == MishapCut {
		return [][2]fabric.Node{{node, fabric.Broker(s.To)}}
	}
	var links [][2]fabric.Node
	for _, other := range nodes {
		spared := s.Kind == MishapOrphan && other.Role != fabric.RoleController
		if other != node && !spared {
			links = append(links, [2]fabric.Node{node, other}, [2]fabric.Node{other, node})
		}
	}
	return links
}
