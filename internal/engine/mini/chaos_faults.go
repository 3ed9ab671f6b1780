package mini

import (
	"context"
	"fmt"
	"strings"

	"github.com/minikafka/minikafka/replication/fabric"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// This file says how chaos causes each kind of fault, and how it ends it.

// cause starts the fault of a step, and returns the function that ends it.
func (r *chaosRunner) cause(s cluster.ChaosStep) (end func() error, err error) {
	withoutTime := strings.Fields(s.String())[1:]
	r.cluster.stage.Note("chaos", -1, "chaos: %s", strings.Join(withoutTime, " "))
	switch {
	case ofLinks(s.Kind):
		return r.breakLinks(s), nil
	case ofController(s.Kind):
		return r.breakController(s)
	default:
		return r.breakBroker(s)
	}
}

func (r *chaosRunner) breakLinks(s cluster.ChaosStep) (end func() error) {
	c := r.cluster
	links := linksOfStep(s, c.nodes.names())
	c.nodes.fabric.Break(links, fabric.Quality{
		Cut:    s.Kind != cluster.MishapDelay && s.Kind != cluster.MishapLoss,
		Delay:  s.Delay,
		Jitter: s.Delay / 2,
		Loss:   s.Share,
	})
	return func() error {
		c.nodes.fabric.Mend(links)
		return nil
	}
}

func (r *chaosRunner) breakController(s cluster.ChaosStep) (end func() error, err error) {
	n := r.cluster.nodes.controllers[s.Node].abrupt // Controllers are numbered from 0.
	if s.Kind == cluster.MishapPauseController {
		return n.Resume, n.Pause()
	}
	// Restart would also wait for an active controller, which is the job of recover.
	start := func() error {
		return n.inTurnWithDeadline(func(context.Context) error { return n.start() })
	}
	return start, n.Crash()
}

func (r *chaosRunner) breakBroker(s cluster.ChaosStep) (end func() error, err error) {
	n := r.members[s.Node].abrupt
	nothing := func() error { return nil }
	switch s.Kind {
	case cluster.MishapPause:
		return n.Resume, n.Pause()
	case cluster.MishapReset:
		if life := n.running(); life != nil {
			life.CloseClientConnections()
		}
		return nothing, nil
	case cluster.MishapLostAnswers:
		return r.loseResponses(s)
	case cluster.MishapSlowDisk:
		n.disk.set(cluster.Disk{SlowWrites: s.Delay, SlowReads: s.Delay})
		return func() error {
			n.disk.set(cluster.Disk{})
			return nil
		}, nil
	case cluster.MishapBadDisk:
		n.disk.set(cluster.Disk{FailWrite: s.Nth})
		return func() error {
			n.disk.set(cluster.Disk{})
			if n.running() != nil {
				return nil // The disk has not failed yet, or the broker is still halting.
			}
			return n.Restart()
		}, nil
	case cluster.MishapCrash:
		return n.Restart, n.Crash()
	case cluster.MishapPowerOff:
		return n.Restart, n.PowerOff()
	case cluster.MishapShutdown:
		err := n.Shutdown()
		if n.running() == nil {
			err = nil // The broker has ended, even if its leaderships could not be moved.
		}
		return n.Restart, err
	default:
		return nothing, fmt.Errorf("%w: unknown mishap %q", cluster.ErrArgument, s.Kind)
	}
}

func (r *chaosRunner) loseResponses(s cluster.ChaosStep) (end func() error, err error) {
	h, err := r.cluster.Fault(faults.Fault{
		APIs:        []string{"Produce"},
		Brokers:     []int32{s.Node},
		Effect:      faults.LoseAnswer,
		Count:       faults.Always,
		Probability: s.Share,
		Seed:        uint64(s.At),
	})
	if err != nil {
		return nil, err
	}
	h.Hits() // No test has to answer for a fault of chaos that meets no request.
	return func() error {
		h.Remove()
		return nil
	}, nil
}
