package scenario

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/alias"
	"github.com/minikafka/minikafka/internal/explore/inject"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// Scenario is an accident at a point. The zero value is a run without faults.
type Scenario struct {
	Accident *Accident
	Point
}

// WithoutFaults is the name of a run without faults.
const WithoutFaults = "without-faults"

// Faultless reports whether the scenario has no accident.
func (s Scenario) Faultless() bool { return s.Accident == nil }

func (s Scenario) String() string {
	if s.Faultless() {
		return WithoutFaults
	}
	return fmt.Sprintf("%v@%s", s.Accident, alias.InRun(s.Point.String()))
}

var syntax = regexp.MustCompile(`^([a-z-]+)@([\w.-]+)(?:(?:/(any|\d{1,9}))?#([1-9]\d{0,8}))?$`)

// Parse returns the scenario of a name.
func Parse(name string) (s Scenario, err error) {
	m := syntax.FindStringSubmatch(name)
	if m == nil || (m[4] == "" && momentsInWords[Moment(m[2])] == "") {
		return s, fmt.Errorf("%q names no run: write ACCIDENT@POINT, such as pause@orders/0#3 or no-leader@OffsetCommit#1", name)
	}
	s.Accident, err = Named(m[1])
	if err != nil {
		return s, err
	}
	if m[4] == "" || s.Accident.OnlyAtMoments {
		s.Moment = Moment(m[2])
		if m[4] != "" || !slices.Contains(s.Accident.Moments, s.Moment) {
			return s, fmt.Errorf("%q names no run: the moments of %v are %v", name, s.Accident, s.Accident.Moments)
		}
		return s, nil
	}
	s.Nth, _ = strconv.Atoi(m[4]) // the syntax has checked it
	switch partition, err := strconv.Atoi(m[3]); {
	case m[3] == "" && slices.Contains(watch.Requests, m[2]):
		s.Request = m[2]
	case err == nil:
		s.Target = accident.Target{Topic: alias.FromRun(m[2]), Partition: int32(partition)}
	default:
		s.Target = watch.WholeTopic(alias.FromRun(m[2]))
	}
	return s, nil
}

// nameOfSubtest matches the name that a run has in go test, where "_" stands for "#".
var nameOfSubtest = regexp.MustCompile(`([a-z-]+@(?:[\w.-]+/(?:any|\d+)|[A-Z][A-Za-z]+))_(\d+)`)

// Spelled returns the text that a regular expression spells out, without its anchors, escapes and quotes.
func Spelled(pattern string) string {
	return strings.NewReplacer(`\Q`, "", `\E`, "", `\`, "", "^", "", "$", "").Replace(pattern)
}

// InPattern returns the scenarios at records and requests that the pattern of go test -run spells out.
func InPattern(pattern string) (named []Scenario) {
	for _, m := range nameOfSubtest.FindAllStringSubmatch(Spelled(pattern), -1) {
		if s, err := Parse(m[1] + "#" + m[2]); err == nil {
			named = append(named, s)
		}
	}
	return named
}

// Check refuses a scenario that cannot be staged for a program, and says what it needs.
func (s Scenario) Check(t Traits) error {
	a := s.Accident
	switch {
	case !t.Command && (a.NeedsCommand || s.Moment != ""):
		return fmt.Errorf("%v: a test cannot be killed, started or given work: use the command minikafka explore", s)
	case s.Request != "" && accident.DefinitionOf(a.Name).OfRecords():
		return fmt.Errorf("%v happens to records: name a point such as orders/0#1", a)
	case a.LacksOption(t):
		return fmt.Errorf("%v needs %s", s, a.Option.Usage)
	case s.TimesInput() && !t.Input && !t.Drive:
		return fmt.Errorf("%v needs --input TOPIC=a,b,c, or a --drive that produces", s)
	case a.LacksSIGSTOP():
		return fmt.Errorf("%v needs SIGSTOP, which this system does not have", s)
	}
	return a.CheckCommand(t)
}

// CheckCommand refuses an accident that only a test can have, if the program is a command.
func (a *Accident) CheckCommand(t Traits) error {
	if t.Command && a.Planned == ForTests {
		return fmt.Errorf("%v is only for tests: leave it out, because a command gets records again when explore kills it", a)
	}
	return nil
}

// TimesInput reports whether the accident begins when the program is ready, and then chooses the time of the input.
func (s Scenario) TimesInput() bool { return s.Moment != "" && s.Moment == s.Accident.TimesInputAt }

// PrecedesInput reports whether the input waits for the accident.
func (s Scenario) PrecedesInput() bool {
	return s.TimesInput() || s.Moment == AtReady || s.Moment == AtGarbage || s.Moment == AtTombstone
}

// HeldBack returns how many records of each partition a service does not get at first. The last is for the instance that
// survives the accident. If the program is frozen, one more is for its successor.
func (s Scenario) HeldBack() int {
	if !s.Faultless() && s.Accident.NeedsSIGSTOP {
		return 2
	}
	return 1
}

// Outage returns how long the accident lasts. asked is --outage.
func (s Scenario) Outage(b *Baseline, asked time.Duration) time.Duration {
	if s.Faultless() || s.Accident.Outage == nil {
		return asked
	}
	return s.Accident.Outage(b, asked)
}

// Story says in a sentence what happens.
func (s Scenario) Story(outage time.Duration) string {
	switch {
	case s.Faultless():
		return "there is no fault"
	case s.hasFunction():
		story := cmp.Or(s.Accident.StoryAt[s.Moment], s.Accident.Story)
		return strings.NewReplacer("WHAT", s.InWords(), "WHEN", s.when(), "OUTAGE", outage.String()).Replace(story)
	case s.Request != "":
		return accident.DefinitionOf(s.Accident.Name).Tell("the coordinator", s.InWords(), outage.String())
	}
	return s.ofCluster(outage).String()
}

// hasFunction reports whether the function in the entry stages the accident at this point, and not package accident.
func (s Scenario) hasFunction() bool {
	return s.Moment != "" || accident.DefinitionOf(s.Accident.Name).Kind == ""
}

func (s Scenario) ofCluster(outage time.Duration) accident.Accident {
	return accident.Accident{Kind: s.Accident.Name, Target: s.Target, Nth: s.Nth, Outage: outage, Early: true}
}

// Script is what the function of an accident works with.
type Script struct {
	*inject.Steps
	Point    Point
	Baseline *Baseline
	Outage   time.Duration
}

// Arm lets the accident wait for its point in a run. It fills in the fields of env that describe the scenario.
func (s Scenario) Arm(env inject.Env, b *Baseline, outage time.Duration) (inject.Injection, error) {
	if s.Faultless() {
		return inject.None(), nil
	}
	env.Name = s.Accident.String()
	env.Point = s.InWords()
	if alias.Is(s.Topic) { // The topic has no name yet.
		env.Point = fmt.Sprint("record ", s.Nth)
	}
	env.HoldsInput = s.PrecedesInput()
	if !s.hasFunction() {
		return inject.OfCluster(env, s.ofCluster(outage))
	}
	return inject.OfSteps(env, func(steps *inject.Steps) error {
		return s.Accident.Stage(Script{Steps: steps, Point: s.Point, Baseline: b, Outage: outage})
	}), nil
}

// ForJudge describes the accident to the judge. It is zero in a run without faults.
func (s Scenario) ForJudge(status inject.Status) judge.Accident {
	if s.Faultless() {
		return judge.Accident{}
	}
	a := judge.Accident{
		Name: s.Accident.String(), Request: s.Request, AtStart: s.Moment == AtStart, Happened: status.Happened,
		Effect: s.Accident.Effect, Causes: s.Accident.Causes, FreezesBroker: s.Accident.FreezesBroker,
	}
	if status.Killed {
		a.Effect = judge.Kills
	}
	if status.Redelivered {
		a.Effect = judge.Redelivers
	}
	return a
}
