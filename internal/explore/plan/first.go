package plan

import (
	"slices"

	"github.com/minikafka/minikafka/internal/control/accident"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// place is a kind of point.
type place func(scenario.Point) bool

func anywhere(scenario.Point) bool             { return true }
func atRecord(p scenario.Point) bool           { return p.Topic != "" }
func atCommit(p scenario.Point) bool           { return slices.Contains(watch.Commits, p.Request) }
func atEndOfTransaction(p scenario.Point) bool { return p.Request == "EndTxn" }

func at(m scenario.Moment) place {
	return func(p scenario.Point) bool { return p.Moment == m }
}

// firstRuns begin the plan of a command, as far as they apply to it. Each takes one run, at the first sample that fits.
//
// Those come first that the user has asked for. The others are ordered by the number of mistakes that they find in the
// programs of integration/explore, and so that each mistake there shows within ten runs, which TestTwins checks.
var firstRuns = []struct {
	accident accident.Kind
	place    place
}{
	{"break", anywhere},
	{"bad-record", anywhere},
	{"slow-member", anywhere},
	{"second-replica", anywhere},

	{accident.PowerCut, atRecord},
	{accident.CrashBeforeReplication, atRecord},
	{accident.WriteRefused, atRecord},
	{"kill-while-sending", atRecord},
	{accident.CrashBeforeAnswer, atRecord},
	{"kill-before-answer", atCommit},
	{"kill-after-commit", anywhere},
	{"crash-loop", anywhere},
	{"deploy-loop", anywhere},
	{accident.NoLeader, atRecord},
	{accident.NoLeader, atEndOfTransaction},
	{"rebalance", atCommit},
	{"add-partitions", anywhere},
	{"rebalance", at(scenario.AtIdle)},
	{accident.AllBrokersDown, at(scenario.AtStart)},
	{accident.AllBrokersDown, at(scenario.AtIdle)},
	{"deploy", at(scenario.AtReady)},
}

// orderForCommand moves the series of [firstRuns] to the front. It lets weak accidents at requests miss their first turn,
// because they are many, and find next to nothing that another run does not.
func orderForCommand(all []series) (ordered []series) {
	for _, run := range firstRuns {
		i := slices.IndexFunc(all, func(s series) bool { return s.accident.Name == run.accident && run.place(s.distinct[0]) })
		if i >= 0 {
			ordered = append(ordered, all[i])
			all = slices.Delete(all, i, i+1)
		}
	}
	for _, s := range all {
		if s.rank() == rankWeak && s.distinct[0].Request != "" && !s.accident.NeedsCommand {
			s.firstTurn = 1
		}
		ordered = append(ordered, s)
	}
	return ordered
}
