package auditor

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/audit/sent"
)

// This file looks for absent ids in the other topics. It reads each topic once, however many topics lack an id.

// absentIDs are the ids for which [sentCheck.isAbsent] holds in some topic.
type absentIDs struct {
	checks map[string]*sentCheck // by topic
	// byText has the checks that have yet to find an id elsewhere.
	byText map[string][]absentID
	// sought has a call for each of these ids, and for the longer ones that may contain them.
	sought *sent.Calls
	// lacking has the topics of those checks.
	lacking map[string]bool
}

type absentID struct {
	check  *sentCheck
	number sent.Number
}

func absentIDsOf(checks map[string]*sentCheck) *absentIDs {
	a := &absentIDs{checks: checks, byText: map[string][]absentID{}, sought: sent.New(), lacking: map[string]bool{}}
	for topic, c := range checks {
		shortest := math.MaxInt
		for number := range sent.Number(len(c.IDs)) {
			if text := c.IDs[number].Text; c.isAbsent(number) {
				a.byText[text] = append(a.byText[text], absentID{c, number})
				a.lacking[topic] = true
				shortest = min(shortest, len(text))
			}
		}
		for number := range sent.Number(len(c.IDs)) {
			if text := c.IDs[number].Text; c.isAbsent(number) || len(text) > shortest {
				a.sought.Add(sent.Call{ID: text})
			}
		}
	}
	return a
}

// findElsewhere sets [sentCheck.elsewhere] to the first topic to which a client has written an absent id. One id may be
// meant for several topics, so a topic does not count if the test has passed the id to Sent for it too.
func (a *absentIDs) findElsewhere(all map[string][]*evidence) {
	ids := a.sought.Tally()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		isOnlyOneLacking := a.lacking[name] && len(a.lacking) == 1
		if len(a.byText) == 0 || isOnlyOneLacking || strings.HasPrefix(name, "__") {
			continue
		}
		own := a.checks[name]
		eachOfClients(all[name], expectationStart{}, ids, func(number sent.Number, r storedRecord) {
			if text := ids.IDs[number].Text; own == nil || !own.Has(text) {
				a.found(text, name, r)
			}
		})
	}
}

// found notes a record with an id for the checks that have begun before it was stored.
func (a *absentIDs) found(text, topic string, r storedRecord) {
	var left []absentID
	for _, id := range a.byText[text] {
		if id.check.start.precedes(r.partition, r.at) {
			id.check.elsewhere[id.number] = topic
		} else {
			left = append(left, id)
		}
	}
	a.byText[text] = left
	if len(left) == 0 {
		delete(a.byText, text)
	}
}
