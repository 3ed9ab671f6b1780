package explore

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/control/accident"
)

// kind is a kind of accident, of the cluster or of the program.
type kind struct {
	name accident.Kind
	// strong kinds find nearly all mistakes, so the plan begins with them.
	strong bool
	// applies reports whether the accident makes sense at a point.
	applies func(n *baseline, p point) bool
	// replicas is how many replicas it needs. An accident that needsProgram cannot happen to a test.
	replicas     int
	needsProgram bool
	// redelivers is set if a correct program may get input again.
	redelivers bool
	// arm lets the accident wait for the point of a trial.
	arm func(t *Trial) (injection, error)
	// story says in a sentence what happens.
	story func(p point, outage time.Duration) string
}

// kinds are all accidents, with those first that find most.
var kinds = []*kind{
	strong(ofCluster(accident.CrashBeforeReplication)),
	strong(ofCluster(accident.CrashBeforeAnswer)),
	strong(ofCluster(accident.NoLeader)),
	strong(killing("kill-before-answer", afterWrite, "the program is killed as soon as %s is stored, and starts again")),
	killing("kill-before-write", beforeWrite, "the program is killed before %s is stored, and starts again"),
	ofCluster(accident.LeaderMoves),
	ofCluster(accident.CrashBeforeWrite),
	ofCluster(accident.TooFewReplicas),
	ofCluster(accident.Pause),
	ofCluster(accident.UncleanElection),
}

func strong(k *kind) *kind {
	k.strong = true
	return k
}

// kindNamed returns nil for an unknown name.
func kindNamed(name accident.Kind) *kind {
	if i := slices.IndexFunc(kinds, func(k *kind) bool { return k.name == name }); i >= 0 {
		return kinds[i]
	}
	return nil
}

func (k *kind) String() string { return string(k.name) }

// injection is the accident of one trial.
type injection interface {
	// Happened reports whether the accident has begun, and UnderWay whether it is not over yet.
	Happened() bool
	UnderWay() bool
	// Await returns when the accident is not under way, or ctx ends. It fails if the accident could not be staged.
	Await(ctx context.Context) error
	// End cuts an outage short, and disarms an accident that has not happened.
	End()
}

// noAccident is the injection of a run without faults.
type noAccident struct{}

func (noAccident) Happened() bool              { return false }
func (noAccident) UnderWay() bool              { return false }
func (noAccident) Await(context.Context) error { return nil }
func (noAccident) End()                        {}

// ofCluster returns the entry for a story of package accident.
func ofCluster(name accident.Kind) *kind {
	at := func(p point, outage time.Duration) accident.Accident {
		return accident.Accident{Kind: name, Target: p.Target, Nth: p.nth, Outage: outage, Early: true}
	}
	return &kind{
		name:     name,
		applies:  func(*baseline, point) bool { return true },
		replicas: accident.StoryOf(name).Replicas,
		arm: func(t *Trial) (injection, error) {
			h, err := accident.Arm(t.cluster, at(t.step.point, t.options.Outage))
			return clusterAccident{h}, err
		},
		story: func(p point, outage time.Duration) string {
			if p.Request != "" {
				return accident.StoryOf(name).Tell("the coordinator", p.inWords(), outage.String())
			}
			return at(p, outage).String()
		},
	}
}

type clusterAccident struct{ *accident.Handle }

func (a clusterAccident) UnderWay() bool { return a.Status().State == accident.UnderWay }

func (a clusterAccident) Await(ctx context.Context) error {
	if !a.Happened() {
		return nil
	}
	return a.Wait(ctx)
}

// killing returns the entry for a kill. story has a place for the point.
func killing(name accident.Kind, when moment, story string) *kind {
	return &kind{
		name:         name,
		applies:      func(n *baseline, p point) bool { return n.inGroup && p.writes() },
		needsProgram: true,
		redelivers:   true,
		arm:          func(t *Trial) (injection, error) { return armKill(t, when), nil },
		story:        func(p point, _ time.Duration) string { return fmt.Sprintf(story, p.inWords()) },
	}
}
