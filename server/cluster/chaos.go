package cluster

import (
	"fmt"
	"strings"
	"time"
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

func (s ChaosStep) String() string {
	kind, ofController := strings.CutSuffix(string(s.Kind), " controller")
	role := "broker"
	if ofController {
		role = "controller"
	}
	text := fmt.Sprintf("%8v  %-12s %s %d", s.At, kind, role, s.Node)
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
