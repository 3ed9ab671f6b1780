package scenario

import (
	"fmt"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/inject"
	"github.com/minikafka/minikafka/internal/explore/judge"
)

// Accident is an entry of [Accidents].
type Accident struct {
	Name accident.Kind

	// Stage lets the accident happen. An accident that package accident has needs it only for its Moments.
	Stage func(Script) error
	// Story says what Stage does. WHAT and WHEN stand for the point, and OUTAGE for that. StoryAt replaces it at some moments.
	Story   string
	StoryAt map[Moment]string
	// Outage returns how long the accident lasts, if that is not simply --outage.
	Outage func(b *Baseline, asked time.Duration) time.Duration

	// Applies reports whether the accident makes sense at a point. Of the moments, it is asked only about its own.
	Applies func(*Baseline, Point) bool
	Moments []Moment
	// OnlyAtMoments is set if the accident cannot happen at a record or a request.
	OnlyAtMoments bool
	// Once is set if it happens only at the first request of its type.
	Once bool
	// TimesInputAt is the moment, if any, at which Stage begins as soon as the program is ready, and writes the input itself.
	TimesInputAt Moment
	// StartsCalls is set if Stage chooses the time of each call, for a service that works on calls.
	StartsCalls bool

	// NeedsCommand is set if the accident cannot happen to a test, and NeedsSIGSTOP if it cannot happen on Windows.
	NeedsCommand, NeedsSIGSTOP bool
	// Option is an option without which it cannot happen, or nil.
	Option *Option
	// EngineLacks completes "..., which needs ...", if an engine cannot stage it. By default that is minikafka's own brokers.
	EngineLacks string

	// Effect says what the accident excuses. By default it only breaks the cluster, and excuses nothing. After most other
	// effects, a correct program may do work again.
	Effect judge.Effect
	// FreezesBroker is set if a broker still accepts connections, but does not respond. Some clients then hang.
	FreezesBroker bool
	// Causes are why a consumer in a group may lose a record in this accident, and in no other.
	Causes []judge.Cause

	// Planned says whose plan has the accident without --also.
	Planned Planned
	// Strict is what differs in a strict test.
	Strict Policy
	// Offer is a note for the summary of a program to which the accident applies, if the user has not asked for it.
	Offer string
	// Strong accidents find nearly all mistakes, so the plan begins with them. Begins is the point that it takes first.
	Strong bool
	Begins Position
	// First are its runs at the very beginning of the plan of a command.
	First []FirstRun
}

// Policy is how a strict test treats an accident. The zero value treats it as any other exploration does.
type Policy struct {
	accident.Variant
	// FullOutage lets the accident last at least as long as it does by hand.
	FullOutage bool
	// ExactOutage lets it last as long as the user asks, in spite of [Accident.Outage]. The default of a strict test is long
	// already, so a short outage is meant.
	ExactOutage bool
	// Combines are the accidents whose faults this one has too. Unless --also names it, its runs are extras, which package plan
	// explains. A strict test always has it, and it is left out if one of these is skipped.
	Combines []accident.Kind
}

// Brief returns the policy without what keeps the cluster broken for longer than the user asks.
func (p Policy) Brief() Policy {
	p.StaysDown = false
	p.FullOutage = false
	return p
}

// FirstRun puts an accident among the first runs, at the first point of some kind. A lower rank comes earlier, and equal
// ranks are in the order of [Accidents]. The ranks follow the number of mistakes that a run finds in the programs of
// integration/explore, so that each mistake there shows within ten runs, which TestPairs checks.
type FirstRun struct {
	Rank int
	At   func(*Baseline, Point) bool
}

// firstAt returns the [Accident.First] of an accident that has one first run.
func firstAt(rank int, at func(*Baseline, Point) bool) []FirstRun { return []FirstRun{{rank, at}} }

// Planned says whose plan has an accident by default.
type Planned int

// The values of [Planned].
const (
	Always Planned = iota
	ForCommands
	OnRequest
	ForTests // and never for commands, whose kills repeat records anyway
)

// Position chooses one of the records of a topic, or one of the requests of a type.
type Position int

// The positions, in the order in which the plan samples points.
const (
	LastPoint Position = iota
	FirstPoint
	MiddlePoint
)

// Traits are what is known about a program before it runs.
type Traits struct {
	// Command is set if explore starts the program itself. Otherwise the program is a test.
	Command bool
	// These are set if the user has given --input, --drive, --break or --check.
	Input, Drive, Break, Check bool
}

// Option is an option of the command that an accident needs.
type Option struct {
	// Name completes "Accidents not tried without ...", and Usage completes "The accident needs ...".
	Name, Usage string
	Given       func(Traits) bool
}

var (
	inputOption = &Option{"--input", "--input TOPIC=a,b,c", func(t Traits) bool { return t.Input }}
	breakOption = &Option{"--break and --mend", "--break 'COMMAND' and --mend 'COMMAND'", func(t Traits) bool { return t.Break }}
)

// Named returns the accident with a name.
func Named(name string) (*Accident, error) {
	i := slices.IndexFunc(Accidents, func(a *Accident) bool { return a.String() == name })
	if i < 0 {
		return nil, fmt.Errorf("unknown accident %q: choose one of %v", name, Accidents)
	}
	return Accidents[i], nil
}

// NamesOnRequest returns the names of the accidents that need --also.
func NamesOnRequest() (names []string) {
	for _, a := range Accidents {
		if a.Planned == OnRequest {
			names = append(names, a.String())
		}
	}
	return names
}

func (a *Accident) String() string { return string(a.Name) }

// LacksOption reports whether the accident needs an option that the user has not given.
func (a *Accident) LacksOption(t Traits) bool { return a.Option != nil && !a.Option.Given(t) }

// LacksSIGSTOP reports whether the accident needs SIGSTOP on a system that has none.
func (a *Accident) LacksSIGSTOP() bool { return a.NeedsSIGSTOP && !inject.CanFreeze }
