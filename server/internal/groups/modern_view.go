package groups

import (
	"maps"
	"slices"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
)

// modernView is the members of a group after a change that is not applied yet, and their
// regular expressions.
type modernView struct {
	members []*modernMember // by id
	regexes map[string]*resolvedRegex
}

// view returns the group's members without some, and with an updated one, which may be nil.
// The updated one replaces the member with its id, and the one with its instance id.
func (g *modernGroup) view(updated *modernMember, without ...*modernMember) modernView {
	v := modernView{regexes: map[string]*resolvedRegex{}}
	for _, m := range g.members.All() {
		replaced := updated != nil && (m.id == updated.id || m.instanceID != nil && same(m.instanceID, updated.instanceID))
		if !replaced && !slices.Contains(without, m) {
			v.members = append(v.members, m)
		}
	}
	if updated != nil {
		v.members = append(v.members, updated)
	}
	slices.SortFunc(v.members, byID)
	for _, m := range v.members {
		if r, ok := g.regexes.Get(m.subscribedRegex()); ok {
			v.regexes[m.subscribedRegex()] = r
		}
	}
	return v
}

// topics returns the subscribed topics in order, including those that do not exist.
func (v modernView) topics() []string {
	names := map[string]bool{}
	for _, m := range v.members {
		for _, t := range m.topics {
			names[t] = true
		}
	}
	for _, r := range v.regexes {
		for _, t := range r.topics {
			names[t] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// subscribers counts the members of each regular expression.
func (v modernView) subscribers() map[string]int {
	counts := map[string]int{}
	for _, m := range v.members {
		if r := m.subscribedRegex(); r != "" {
			counts[r]++
		}
	}
	return counts
}

// homogeneous reports whether all members are subscribed to the same topics: either by their
// names, or by one regular expression (ConsumerGroup.subscriptionType).
func (v modernView) homogeneous() bool {
	for _, m := range v.members {
		first, regex := v.members[0], m.subscribedRegex()
		if regex != first.subscribedRegex() || !slices.Equal(m.topics, first.topics) || regex != "" && len(m.topics) > 0 {
			return false
		}
	}
	return true
}

// assignor returns the server assignor that most members prefer, or def if none has a
// preference. In a tie it is "uniform", which comes first in Kafka's hash map.
func (v modernView) assignor(def string) string {
	counts := map[string]int{}
	for _, m := range v.members {
		if m.assignor != nil {
			counts[*m.assignor]++
		}
	}
	best, most := def, 0
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(counts))) {
		if counts[name] > most {
			best, most = name, counts[name]
		}
	}
	return best
}

// topicIDs returns the existing topics that a member is subscribed to. A regular expression
// that is not resolved yet matches nothing.
func (v modernView) topicIDs(m *modernMember, image *election.Image) map[log.TopicID]struct{} {
	ids := map[log.TopicID]struct{}{}
	add := func(names []string) {
		for _, n := range names {
			if t := image.Topics.Get(n); t != nil {
				ids[t.ID] = struct{}{}
			}
		}
	}
	add(m.topics)
	if r := v.regexes[m.subscribedRegex()]; r != nil {
		add(r.topics)
	}
	return ids
}
