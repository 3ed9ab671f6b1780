package engine

import (
	"slices"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/audit"
)

// This file applies the rule of [Test.Judge] to the flags --expect, --fail-on and --accept of the commands audit and run.

// Check is like [Test.Audit], but also returns the findings which would fail the test now.
func (t *Test) Check(topics []string, expected []auditor.Expectation, failOn, accepted []audit.Kind) (*audit.Report, []audit.Finding) {
	r := t.look(topics, expected)
	breaches := Unaccepted(t.now().breaches(r, t.now().expectedTopics(expected)), t.Accepted())
	found := Unaccepted(append(breaches, t.Unwanted(r, failOn)...), accepted)
	if len(found) > 0 {
		return t.unexcused(r), found
	}
	return t.Show(r), nil
}

// Unwanted returns the findings that fail --fail-on: the losses of clients, and those of some kinds.
func (t *Test) Unwanted(r *audit.Report, kinds []audit.Kind) []audit.Finding {
	isUnwanted := func(f audit.Finding) bool {
		return isUnpromisedLoss(f) || (slices.Contains(kinds, f.Kind) && !basis.NoCommit.IsIn(f.Cause))
	}
	return Unaccepted(lists.Filter(t.unexcused(r).Findings, isUnwanted), t.Accepted())
}

// unexcused is like [Test.owed], but for the owner it keeps the findings for which other tests have failed.
func (t *Test) unexcused(r *audit.Report) *audit.Report {
	if t != t.stage.Owner() {
		return t.owed(r)
	}
	defer t.lock()()
	return t.stage.tests.excused.removeFrom(r)
}
