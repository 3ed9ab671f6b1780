package engine

import (
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/audit"
)

// This file says which of the tests that share a cluster answers for a lost record that none has promised. Each test does at
// its own end, unless it is a bystander: it has broken nothing, and another open test has. A loss that a bystander leaves is
// not forgotten, because that other test has yet to be judged, and after it the next one, and at last the owner.

// NoteBreak records that the test is about to cause what can lose a stored record: a fault of a node, a link or a disk, an
// accident, chaos, or a change of leader. Faults of requests and holds do not count, because parallel tests use them on their own topics.
func (t *Test) NoteBreak() {
	defer t.lock()()
	t.hasBroken = true
	for other := range t.stage.tests.open {
		if other != t && other.isRemote {
			other.isSuperseded = true
		}
	}
}

// mayHaveExitedBefore reports whether a loss seems to be another test's: the record was sent, and that test has broken the
// cluster, after this one's latest request. Its Accept must not hide such a loss when the cluster's close finishes it.
func (t *Test) mayHaveExitedBefore(f audit.Finding) bool {
	defer t.lock()()
	return f.IsLoss() && t.isSuperseded && f.Time.After(t.latestRequestAt)
}

// losses returns the lost records of clients that the test has to answer for, even without a promise.
func (t *Test) losses(r *audit.Report) []audit.Finding {
	others, isBystander := t.neighbours()
	if len(r.Lost()) == 0 || isBystander {
		return nil
	}
	var promised seen
	for _, other := range others {
		if len(other.SentTopics()) > 0 { // Only its own report shows what it has promised.
			promised = promised.with(other.decidedIn(other.Report()))
		}
	}
	rest := t.settled().with(promised).removeFrom(r) // This comes last, so that it has the answers of a test that has just ended.
	return lists.Filter(rest.Findings, isLossOfClient)
}

// neighbours returns the other open tests, and reports whether this one is a bystander.
func (t *Test) neighbours() (others []*Test, isBystander bool) {
	owner := t.stage.Owner()
	defer t.lock()()
	others = slices.DeleteFunc(slices.Collect(maps.Keys(t.stage.tests.open)), func(other *Test) bool { return other == t })
	ownerHasBroken := t.stage.OwnerIsTest && owner.hasBroken // Any other owner has the commands of all processes.
	return others, !t.hasBroken && (ownerHasBroken || slices.ContainsFunc(others, func(other *Test) bool { return other.hasBrokenBeside(t) }))
}

// hasBrokenBeside reports whether an open test has broken the cluster, and has been running since another one began. Only a
// request shows that of a remote test. The caller holds the lock.
func (t *Test) hasBrokenBeside(other *Test) bool {
	return t.hasBroken && (!t.isRemote || t.latestRequest > other.beginning)
}

// isParentOf reports whether a Go test is one of the parents of another one, or is the same test with another call of Use.
func (t *Test) isParentOf(other *Test) bool {
	return t.name != "" && strings.HasPrefix(other.name+"/", t.name+"/")
}

// Accepted returns the kinds of findings that do not fail the test: those that it, its parents or the owner accept.
func (t *Test) Accepted() []audit.Kind {
	owner := t.stage.Owner()
	defer t.lock()()
	kinds := slices.Concat(t.accepted, owner.accepted)
	for other := range t.stage.tests.open {
		if other.isParentOf(t) {
			kinds = append(kinds, other.accepted...)
		}
	}
	return kinds
}

// settled returns the failing findings that no longer fail the test, because a test has got them from the audit, or has
// answered for them.
func (t *Test) settled() seen {
	defer t.lock()()
	return t.stage.tests.known.with(t.past.seen).with(t.answered)
}
