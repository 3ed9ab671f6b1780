package mini

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/replication/fabric"
	"github.com/minikafka/minikafka/server/cluster"
)

// ofController reports whether the fault is one of a controller.
func ofController(m cluster.Mishap) bool {
	return m == cluster.MishapCrashController || m == cluster.MishapPauseController || m == cluster.MishapIsolateController
}

// ofLinks reports whether the fault is one of links.
func ofLinks(m cluster.Mishap) bool {
	return slices.Contains([]cluster.Mishap{
		cluster.MishapIsolate, cluster.MishapOrphan, cluster.MishapCut, cluster.MishapDelay, cluster.MishapLoss, cluster.MishapIsolateController,
	}, m)
}

// nodeOfStep is the broker or controller that the step is about.
func nodeOfStep(s cluster.ChaosStep) fabric.Node {
	if ofController(s.Kind) {
		return fabric.Controller(s.Node)
	}
	return fabric.Broker(s.Node)
}

// chaosDefaults checks the options and sets defaults.
func chaosDefaults(o cluster.ChaosOptions, brokers int) (cluster.ChaosOptions, error) {
	o.Every = cmp.Or(o.Every, o.For/20)
	o.Lasting = cmp.Or(o.Lasting, o.Every/2)
	o.AtOnce = cmp.Or(o.AtOnce, 1)
	if len(o.Kinds) == 0 {
		o.Kinds = cluster.Mishaps()
	}
	if brokers < 2 {
		o.Kinds = slices.DeleteFunc(slices.Clone(o.Kinds), func(m cluster.Mishap) bool { return m == cluster.MishapCut })
	}
	switch {
	case o.For <= 0:
		return o, fmt.Errorf("%w: Chaos: For is %v: set how long the chaos lasts", cluster.ErrArgument, o.For)
	case o.Every < 0 || o.Lasting < 0:
		return o, fmt.Errorf("%w: Chaos: Every is %v and Lasting %v: they must not be negative", cluster.ErrArgument, o.Every, o.Lasting)
	case o.AtOnce < 0 || o.AtOnce > brokers:
		return o, fmt.Errorf("%w: Chaos: AtOnce is %d: it must be between 1 and %d, the number of brokers", cluster.ErrArgument, o.AtOnce, brokers)
	case len(o.Kinds) == 0:
		return o, fmt.Errorf("%w: Chaos: a single broker has no links to cut", cluster.ErrArgument)
	}
	for _, k := range o.Kinds {
		if !slices.Contains(cluster.Mishaps(), k) {
			return o, fmt.Errorf("%w: Chaos: unknown kind %q: Mishaps lists them", cluster.ErrArgument, k)
		}
	}
	return boundedChaos(o)
}

// maxChaosSteps limits the memory of a schedule, which is planned in advance.
const maxChaosSteps = 10_000_000

// boundedChaos limits the durations, so that a schedule neither overflows nor fills the memory.
func boundedChaos(o cluster.ChaosOptions) (cluster.ChaosOptions, error) {
	o.For = min(o.For, durations.Forever)
	o.Every = max(o.Every, time.Millisecond)
	o.Lasting = max(min(o.Lasting, durations.Forever), time.Millisecond)
	if o.For/o.Every > maxChaosSteps {
		return o, fmt.Errorf("%w: Chaos: a fault every %v for %v is more than %d faults: shorten For",
			cluster.ErrArgument, o.Every, o.For, maxChaosSteps)
	}
	return o, nil
}

// chaosStream separates the random numbers of schedules from others of the same seed.
const chaosStream = 0xc4a05

// schedule plans the chaos. It depends on its arguments alone.
func schedule(seed uint64, o cluster.ChaosOptions, brokers, controllers []int32) []cluster.ChaosStep {
	r := rand.New(rand.NewPCG(seed, chaosStream))
	var steps []cluster.ChaosStep
	at := time.Duration(0)
	for {
		at += time.Duration(min(r.ExpFloat64()*float64(o.Every), math.MaxInt64/4)).Round(time.Millisecond)
		if at >= o.For {
			return steps
		}
		s := cluster.ChaosStep{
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
		case cluster.MishapCut:
			s.To = brokers[from[1]]
		case cluster.MishapDelay, cluster.MishapSlowDisk:
			s.Delay = delay
		case cluster.MishapLoss, cluster.MishapLostAnswers:
			s.Share = share
		case cluster.MishapBadDisk:
			s.Nth = nth
		case cluster.MishapReset:
			s.For = 0
		case cluster.MishapCrashController, cluster.MishapPauseController, cluster.MishapIsolateController:
			s.Node = controller
		default:
		}
		steps = append(steps, s)
	}
}

// brokersOfStep are the ids of the brokers that the step breaks.
func brokersOfStep(s cluster.ChaosStep) []int32 {
	switch {
	case ofController(s.Kind), s.Kind == cluster.MishapReset:
		return nil
	case s.Kind == cluster.MishapCut:
		return []int32{s.Node, s.To}
	default:
		return []int32{s.Node}
	}
}

// linksOfStep returns the links among the nodes that the step breaks, each in one direction.
func linksOfStep(s cluster.ChaosStep, nodes []fabric.Node) [][2]fabric.Node {
	node := nodeOfStep(s)
	if s.Kind == cluster.MishapCut {
		return [][2]fabric.Node{{node, fabric.Broker(s.To)}}
	}
	var links [][2]fabric.Node
	for _, other := range nodes {
		spared := s.Kind == cluster.MishapOrphan && other.Role != fabric.RoleController
		if other != node && !spared {
			links = append(links, [2]fabric.Node{node, other}, [2]fabric.Node{other, node})
		}
	}
	return links
}
