package scenario

import (
	"github.com/minikafka/minikafka/internal/control/accident"
	"github.com/minikafka/minikafka/internal/explore/judge"
)

// Accidents are all accidents of explore, in the order in which they take turns in a plan.
var Accidents = []*Accident{
	{
		Name: "break", Stage: breakAndMend, Story: "--break runs WHEN, and --mend after OUTAGE",
		Applies: canBreak, Moments: []Moment{AtReady}, NeedsCommand: true, Option: breakOption,
		Effect: judge.FailsHandler, Planned: ForCommands, Strong: true, Begins: FirstPoint,
	},
	{Name: accident.PowerCut, Applies: hasLoneReplica, Planned: ForCommands, Strong: true},
	{Name: accident.CrashBeforeReplication, Applies: anywhere, Strong: true},
	// A producer's first record would leave no gap in its sequence numbers.
	{Name: accident.WriteRefused, Applies: atRecords, Effect: judge.RefusesWrite, Planned: ForCommands, Strong: true, Begins: MiddlePoint},
	{
		Name: "kill-while-sending", Stage: killWhileSending, Story: "WHAT is not acknowledged; then the program is killed, and starts again",
		Applies: atRecords, NeedsCommand: true,
		Effect: judge.Kills, Planned: ForCommands, Strong: true, Begins: FirstPoint,
	},
	{Name: accident.CrashBeforeAnswer, Applies: anywhere, Strong: true},
	{Name: accident.NoLeader, Applies: anywhere, Strong: true},
	{
		Name: "kill-before-answer", Stage: killBeforeAnswer, Story: "the program is killed as soon as WHAT is stored, and starts again",
		Applies: writesInGroup, NeedsCommand: true,
		Effect: judge.Kills, Strong: true,
	},
	{
		Name: "crash-loop", Stage: crashLoop, Story: "the program is killed again and again, each time at another moment of its work",
		Applies: canInterrupt, Moments: []Moment{AtBusy}, OnlyAtMoments: true, StartsCalls: true, NeedsCommand: true,
		Effect: judge.Kills, Planned: ForCommands, Strong: true,
	},
	{
		Name: "deploy-loop", Stage: deployLoop, Story: "the program gets SIGTERM again and again, each time at another moment of its work",
		Applies: canDeployInLoop, Moments: []Moment{AtBusy}, OnlyAtMoments: true, StartsCalls: true, NeedsCommand: true,
		Effect: judge.Stops, Planned: ForCommands, Strong: true,
	},
	{
		Name: "kill-after-commit", Stage: killAfterCommit, Story: "input comes just before a timed commit; then the program is killed, and starts again",
		Applies: commitsByTheClock, Moments: []Moment{AtTimer}, OnlyAtMoments: true, TimesInputAt: AtTimer, NeedsCommand: true,
		Effect: judge.Kills, Planned: ForCommands, Strong: true,
	},
	{
		Name: "deploy", Stage: deploy, Story: "the program gets SIGTERM WHEN, and a new instance starts",
		Applies: canDeploy, Moments: []Moment{AtReady, AtWork}, NeedsCommand: true,
		Effect: judge.Stops, Planned: ForCommands, Strong: true, Begins: MiddlePoint,
	},
	{
		Name: "rebalance", Stage: rebalance, Story: "another member joins the group WHEN, and leaves again",
		StoryAt: map[Moment]string{AtIdle: "a second instance starts, more input comes, and that instance gets SIGTERM"},
		Applies: canRebalance, Moments: []Moment{AtWork, AtIdle}, TimesInputAt: AtWork,
		Effect: judge.Rebalances, Planned: ForCommands, Strong: true, Begins: FirstPoint,
	},
	{
		Name: "add-partitions", Stage: addPartitions, Story: "partitions are added to the input WHEN, and get records",
		Applies: canAddPartitions, Moments: []Moment{AtIdle}, OnlyAtMoments: true, NeedsCommand: true, Option: inputOption,
		Effect: judge.AddsPartitions, Planned: ForCommands, Strong: true,
	},
	{
		Name: accident.AllBrokersDown, Stage: allBrokersDown, Story: "all brokers are down for OUTAGE WHEN", Outage: longOutage,
		Applies: canLoseBrokers, Moments: []Moment{AtStart, AtIdle},
		Planned: ForCommands, Strong: true, Begins: FirstPoint,
	},
	{
		Name: "frozen-member", Stage: frozenMember, Story: "the program is frozen WHEN, a second instance takes over, and the first one continues",
		Applies: canFreeze, Moments: []Moment{AtWork}, OnlyAtMoments: true, NeedsCommand: true, NeedsSIGSTOP: true,
		Effect: judge.Rebalances, Causes: []judge.Cause{judge.Overwritten, judge.DroppedOnRevoke}, Planned: ForCommands, Strong: true,
	},
	{
		Name: "bad-record", Stage: badRecord, Story: "the input begins with WHAT",
		Applies: takesInput, Moments: []Moment{AtGarbage, AtTombstone}, OnlyAtMoments: true, NeedsCommand: true, Option: inputOption,
		Effect: judge.AddsBadInput, Planned: OnRequest, Strong: true,
	},
	{
		Name: "slow-member", Stage: slowMember, Story: "the program gets no responses for OUTAGE WHEN, and loses its place in the group",
		Outage: untilEvicted, Applies: canRebalance,
		Effect: judge.Rebalances, Planned: OnRequest, Strong: true, Begins: FirstPoint,
	},
	{
		Name: "second-replica", Stage: secondReplica, Story: "two instances start together, and the first send is slow",
		Applies: canRunTwice, Moments: []Moment{AtBusy}, OnlyAtMoments: true, NeedsCommand: true,
		Effect: judge.Rebalances, Planned: OnRequest, Strong: true,
		Offer: "The program is in no group. If several replicas of it run in production, add --also second-replica.",
	},
	{
		Name: "kill-before-write", Stage: killBeforeWrite, Story: "the program is killed before WHAT is stored, and starts again",
		StoryAt: map[Moment]string{AtWork: "the program is killed WHEN, and starts again"},
		Applies: canKillBeforeWrite, Moments: []Moment{AtWork}, NeedsCommand: true,
		Effect: judge.Kills,
	},
	{Name: accident.LeaderMoves, Applies: anywhere},
	{Name: accident.CrashBeforeWrite, Applies: anywhere},
	{Name: accident.TooFewReplicas, Applies: anywhere},
	{Name: accident.Pause, Applies: anywhere, FreezesBroker: true},
	{Name: accident.UncleanElection, Applies: anywhere},
}

func anywhere(*Baseline, Point) bool { return true }

func atRecords(_ *Baseline, p Point) bool { return p.Topic != "" }

// hasLoneReplica is false on a single broker, where the program has no choice.
func hasLoneReplica(b *Baseline, p Point) bool { return b.Replicas[p.Topic] == 1 && b.Brokers > 1 }
