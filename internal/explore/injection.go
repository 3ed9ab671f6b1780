package explore

import (
	"context"
	"time"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/match"
)

// injection is the accident of one run.
type injection interface {
	// Happened reports whether the accident has begun, and UnderWay whether it is not over yet.
	Happened() bool
	UnderWay() bool
	// Await returns when the accident is not under way, or ctx ends. It fails if the accident could not be staged.
	Await(ctx context.Context) error
	// End cuts an outage short, and disarms an accident that has not happened.
	End()
	// Aftermath returns the result of the accident. It is zero until the accident is over.
	Aftermath() aftermath
}

// aftermath is what an accident has found out, beyond what the cluster and the program show at the end of the run.
type aftermath struct {
	// killed is set if the program had to be killed, though the accident only meant to stop it.
	killed bool
	// mistimed is set if the accident has missed the work that it was meant to interrupt.
	mistimed bool
	// shared are the values that have appeared while two instances ran, by output.
	shared map[string]match.Records
	// unjudged is what the accident could not show.
	unjudged string
	// unmended is how --mend has failed.
	unmended string
}

// noAccident is the injection of a run without faults.
type noAccident struct{}

func (noAccident) Happened() bool              { return false }
func (noAccident) UnderWay() bool              { return false }
func (noAccident) Await(context.Context) error { return nil }
func (noAccident) End()                        {}
func (noAccident) Aftermath() aftermath        { return aftermath{} }

// clusterAccident is an injection of package accident.
type clusterAccident struct{ *accident.Handle }

func (a clusterAccident) UnderWay() bool { return a.Status().State == accident.UnderWay }

func (clusterAccident) Aftermath() aftermath { return aftermath{} }

func (a clusterAccident) Await(ctx context.Context) error {
	if !a.Happened() {
		return nil
	}
	return a.Wait(ctx)
}

// arm lets the accident of the run wait for its point.
func (r *Run) arm() error {
	if r.scenario.kind.playedAt(r.scenario.point) {
		r.act = newAct(r)
		r.accident = r.act
		return nil
	}
	h, err := accident.Arm(r.cluster, r.clusterAccident())
	if err == nil {
		r.accident = clusterAccident{h}
	}
	return err
}

func (r *Run) clusterAccident() accident.Accident {
	return accident.Accident{Kind: r.scenario.kind.name, Target: r.scenario.Target, Nth: r.scenario.nth, Outage: r.outage(), Early: true}
}

// story says in a sentence what happens in the run.
func (r *Run) story() string {
	k, p := r.scenario.kind, r.scenario.point
	switch {
	case k == nil:
		return "there is no fault"
	case k.playedAt(p):
		return k.story(p, r.outage())
	case p.Request != "":
		return accident.StoryOf(k.name).Tell("the coordinator", p.inWords(), r.outage().String())
	}
	return r.clusterAccident().String()
}

// outage is how long the accident of the run lasts.
func (r *Run) outage() time.Duration {
	switch k := r.scenario.kind; {
	case k == nil:
	case k.name == slowMember:
		return r.normal.evictedAfter + time.Second
	case k.name == accident.AllBrokersDown && r.options.Outage == accident.DefaultOutage:
		return accident.LongOutage
	}
	return r.options.Outage
}
