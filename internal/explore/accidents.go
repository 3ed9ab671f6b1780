package explore

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/explore/judge"
)

// kind is a kind of accident, of the cluster or of the program.
type kind struct {
	name   accident.Kind
	effect judge.Effect
	// planned says who gets the accident without asking for it.
	planned audience
	// strong kinds find nearly all mistakes, so the plan begins with them. begins is the point that it takes first.
	strong bool
	begins position
	// applies reports whether the accident makes sense at a point. Of the moments, only its own are asked about.
	applies func(n *baseline, p point) bool
	moments []moment
	// onlyAtMoments is set if the accident cannot happen at a record or request.
	onlyAtMoments bool
	// needsProgram is set if the accident cannot happen to a test.
	needsProgram bool
	// play stages the accident, and story says what happens. Without them, package accident does.
	play  func(*act) (aftermath, error)
	story func(p point, outage time.Duration) string
}

// audience says whose plan has an accident by default.
type audience int

const (
	always audience = iota
	forCommands
	onRequest
)

// The accidents that package accident does not have.
const (
	usersOwn         accident.Kind = "break"
	killWhileSending accident.Kind = "kill-while-sending"
	killBeforeAnswer accident.Kind = "kill-before-answer"
	killBeforeWrite  accident.Kind = "kill-before-write"
	killAfterCommit  accident.Kind = "kill-after-commit"
	frozenMember     accident.Kind = "frozen-member"
	deploy           accident.Kind = "deploy"
	rebalance        accident.Kind = "rebalance"
	badRecord        accident.Kind = "bad-record"
	slowMember       accident.Kind = "slow-member"
)

// kinds are all accidents, with those first that find most.
var kinds = []*kind{
	{
		name: usersOwn, effect: judge.FailsHandler, planned: onRequest, strong: true, begins: firstPoint, needsProgram: true,
		applies: (*baseline).canBreak, moments: []moment{atReady},
		play: playBreak, story: tell("--break runs WHEN, and --mend after OUTAGE"),
	},
	{name: accident.PowerCut, planned: forCommands, strong: true, applies: (*baseline).hasLoneReplica},
	{name: accident.CrashBeforeReplication, strong: true, applies: anywhere},
	// A producer's first record would leave no gap in its sequence numbers.
	{name: accident.WriteRefused, effect: judge.RefusesWrite, planned: forCommands, strong: true, begins: middlePoint, applies: atRecords},
	{
		name: killWhileSending, effect: judge.Kills, planned: forCommands, strong: true, begins: firstPoint, needsProgram: true,
		applies: atRecords,
		play:    playKillWhileSending, story: tell("WHAT is not acknowledged; then the program is killed, and starts again"),
	},
	{name: accident.CrashBeforeAnswer, strong: true, applies: anywhere},
	{name: accident.NoLeader, strong: true, applies: anywhere},
	{
		name: killBeforeAnswer, effect: judge.Kills, strong: true, needsProgram: true,
		applies: (*baseline).writesInGroup,
		play:    playKillBeforeAnswer, story: tell("the program is killed as soon as WHAT is stored, and starts again"),
	},
	{
		name: killAfterCommit, effect: judge.Kills, planned: forCommands, strong: true, needsProgram: true,
		applies: (*baseline).commitsByTheClock, moments: []moment{atTimer}, onlyAtMoments: true,
		play: playKillAfterCommit, story: tell("input comes just before a timed commit; then the program is killed, and starts again"),
	},
	{
		name: deploy, effect: judge.Stops, planned: forCommands, strong: true, begins: middlePoint, needsProgram: true,
		applies: (*baseline).canDeploy, moments: []moment{atReady, atWork},
		play: playDeploy, story: tell("the program gets SIGTERM WHEN, and a new instance starts"),
	},
	{
		name: rebalance, effect: judge.Rebalances, planned: forCommands, strong: true, begins: firstPoint,
		applies: (*baseline).canRebalance, moments: []moment{atWork, atIdle},
		play: playRebalance, story: tellRebalance,
	},
	{
		name: accident.AllBrokersDown, planned: forCommands, strong: true, begins: firstPoint,
		applies: (*baseline).canLoseBrokers, moments: []moment{atStart, atIdle},
		play: playAllBrokersDown, story: tell("all brokers are down for OUTAGE WHEN"),
	},
	{
		name: frozenMember, effect: judge.Rebalances, planned: forCommands, strong: true, needsProgram: true,
		applies: (*baseline).canFreeze, moments: []moment{atWork}, onlyAtMoments: true,
		play: playFrozenMember, story: tell("the program is frozen WHEN, a second instance takes over, and the first one continues"),
	},
	{
		name: badRecord, effect: judge.AddsBadInput, planned: onRequest, strong: true, needsProgram: true,
		applies: (*baseline).takesInput, moments: []moment{atGarbage, atTombstone}, onlyAtMoments: true,
		play: playBadRecord, story: tell("the input begins with WHAT"),
	},
	{
		name: slowMember, effect: judge.Rebalances, planned: onRequest, strong: true, begins: firstPoint,
		applies: (*baseline).canRebalance,
		play:    playSlowMember, story: tell("the program gets no responses for OUTAGE WHEN, and loses its place in the group"),
	},
	{
		name: killBeforeWrite, effect: judge.Kills, needsProgram: true,
		applies: (*baseline).canKillBeforeWrite, moments: []moment{atWork},
		play: playKillBeforeWrite, story: tellKillBeforeWrite,
	},
	{name: accident.LeaderMoves, applies: anywhere},
	{name: accident.CrashBeforeWrite, applies: anywhere},
	{name: accident.TooFewReplicas, applies: anywhere},
	{name: accident.Pause, applies: anywhere},
	{name: accident.UncleanElection, applies: anywhere},
}

// kindNamed returns the kind of a name.
func kindNamed(name string) (*kind, error) {
	i := slices.IndexFunc(kinds, func(k *kind) bool { return k.String() == name })
	if i < 0 {
		return nil, fmt.Errorf("unknown accident %q: choose one of %v", name, kinds)
	}
	return kinds[i], nil
}

func (k *kind) String() string { return string(k.name) }

// playedAt reports whether explore stages the accident itself at a point.
func (k *kind) playedAt(p point) bool {
	return p.moment != "" || accident.StoryOf(k.name).Kind == ""
}

// tell returns a story that fills in the point as WHAT or WHEN, and the OUTAGE.
func tell(sentence string) func(point, time.Duration) string {
	return func(p point, outage time.Duration) string {
		return strings.NewReplacer("WHAT", p.inWords(), "WHEN", p.when(), "OUTAGE", outage.String()).Replace(sentence)
	}
}

func tellRebalance(p point, _ time.Duration) string {
	if p.moment == atIdle {
		return "a second instance starts, more input comes, and that instance gets SIGTERM"
	}
	return "another member joins the group " + p.when() + ", and leaves again"
}

func tellKillBeforeWrite(p point, _ time.Duration) string {
	if p.moment == atWork {
		return "the program is killed " + p.when() + ", and starts again"
	}
	return "the program is killed before " + p.inWords() + " is stored, and starts again"
}

func anywhere(*baseline, point) bool { return true }

func atRecords(_ *baseline, p point) bool { return p.Topic != "" }

func (n *baseline) writesInGroup(p point) bool { return n.inGroup && p.writes() }

func (n *baseline) canKillBeforeWrite(p point) bool {
	if p.moment == atWork { // a record or a commit is the better point, if there is one
		return n.Input.Delivered && !n.inGroup && len(n.replicas) == 0
	}
	return n.writesInGroup(p)
}

// hasLoneReplica is false on a single broker, where the program has no choice.
func (n *baseline) hasLoneReplica(p point) bool { return n.replicas[p.Topic] == 1 && n.brokers > 1 }

func (n *baseline) takesInput(p point) bool { return p.moment != "" && n.inputs > 0 }

// keepsWork reports whether some work can be kept until the program has done the rest.
func (n *baseline) keepsWork() bool { return n.service && (n.inputs > 1 || len(n.Calls) > 1) }

func (n *baseline) canBreak(p point) bool {
	if p.moment == atReady {
		return n.inputs > 0 || len(n.Calls) > 1
	}
	return p.writes()
}

func (n *baseline) canDeploy(p point) bool {
	switch {
	case !n.service:
		return false
	case p.moment == atReady:
		return n.inputs > 0
	case p.moment == atWork: // a record is the better point, if there is one
		return n.Input.Delivered && len(n.replicas) == 0
	}
	return p.Topic != ""
}

func (n *baseline) canRebalance(p point) bool {
	switch {
	case !n.subscribes:
		return false
	case p.moment == atIdle:
		return n.service && n.inputs > 1
	case p.moment == atWork:
		return n.canTimeInput()
	}
	return p.writes()
}

func (n *baseline) canLoseBrokers(p point) bool {
	return p.writes() || p.moment == atStart || (p.moment == atIdle && n.keepsWork())
}
