package servicetest

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// The kinds of runs, other than accidents.
const (
	noFaults   = "no-faults"
	redelivery = "redelivery"
	killBefore = "kill-before"
	killAfter  = "kill-after"
	deploy     = "deploy"
)

// kinds are in the order of the plan. A fault comes before those whose failure it would explain: code that cannot take a
// record twice also fails after most kills.
var kinds = []string{
	redelivery, string(accident.CrashBeforeReplication), killBefore,
	string(accident.NoLeader), string(accident.WriteRefused), string(accident.CrashBeforeAnswer), string(accident.CrashBeforeWrite),
	deploy, killAfter,
}

// mostOfAKind is the number of writes of one kind at which the service is killed and deployed.
const mostOfAKind = 4

// fault is what happens in one run.
type fault struct {
	kind string
	// at is the write of a kill or a deploy. target is the topic of a redelivery, or what an accident waits for.
	at     point
	target accident.Target
}

func (f fault) isAccident() bool { return f.kind != redelivery && f.target != accident.Target{} }

// unfitForNames matches what go test would change in the name of a subtest, or take for a further level.
var unfitForNames = regexp.MustCompile(`[^\pL\pN._]+`)

func (f fault) name() string {
	switch {
	case f.kind == noFaults:
		return f.kind
	case f.at.nth > 0:
		return fmt.Sprintf("%s@%s_%d", f.kind, unfitForNames.ReplaceAllString(f.at.kind, "-"), f.at.nth)
	}
	return f.kind + "@" + cmp.Or(f.target.Topic, f.target.Request)
}

// plan lists the faults that the run without faults calls for.
func (t *Test) plan(first *run) (plan []fault) {
	for _, kind := range kinds {
		var targets []accident.Target
		switch kind {
		case killBefore, deploy, killAfter:
			plan = append(plan, t.atWrites(kind, first)...)
		case redelivery:
			targets = lists.Map(first.committedTopics(), watch.WholeTopic)
		case string(accident.CrashBeforeWrite):
			if first.counts[commitKind] > 0 {
				targets = []accident.Target{{Request: commitKind}}
			}
		default:
			targets = lists.Map(first.writtenTopics(), watch.WholeTopic)
		}
		for _, target := range targets {
			plan = append(plan, fault{kind: kind, target: target})
		}
	}
	skipped := t.Options.Explore.Skip
	return slices.DeleteFunc(plan, func(f fault) bool { return slices.Contains(skipped, f.kind) || slices.Contains(skipped, f.name()) })
}

// atWrites returns a fault at the first write of each kind, then at the second, and so on. The number of batches varies,
// so a replay may name a write that this run without faults has not made.
func (t *Test) atWrites(kind string, first *run) (all []fault) {
	for nth := 1; nth <= mostOfAKind; nth++ {
		for _, w := range first.writes {
			if w.nth == 1 && (t.isReplay() || nth <= first.counts[w.kind]) {
				all = append(all, fault{kind: kind, at: point{w.kind, nth}})
			}
		}
	}
	return all
}

// gaps says what the runs have not shown.
func gaps(first *run, tried []*run) (all []report.Gap) {
	add := func(what, why, remedy string) { all = append(all, report.Gap{What: what, Why: why, Remedy: remedy}) }
	if !slices.ContainsFunc(first.writes, (*write).isWrapped) {
		add("kills at writes outside Kafka", "the service has made none through write", "If it has a database, pass each transaction through write.")
	}
	for _, topic := range first.topicsOf(first.starts) {
		if !slices.Contains(first.committedTopics(), topic) {
			add("redelivery of "+topic, "no group has committed a record of it", "Add input that reaches it, or put it into Ignore.")
		}
	}
	for _, w := range first.writes {
		if w.nth == mostOfAKind+1 {
			add(fmt.Sprintf("kills from %v on", w), fmt.Sprintf("only %d writes of a kind get them", mostOfAKind),
				"If the later writes differ, put their input first, or give them another name.")
		}
	}
	for _, r := range tried {
		if r.unstaged != nil {
			add("run "+r.name(), r.unstaged.Error(), "Use three brokers and three replicas, or skip it.")
		} else if !r.hasStruck() && r.at.nth <= 1 { // The number of batches varies, so a later write need not come.
			add("run "+r.name(), "the service has made no such write there", "Give each write the same name in all runs.")
		}
	}
	return all
}
