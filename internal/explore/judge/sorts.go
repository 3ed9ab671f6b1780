package judge

import (
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/explore/match"
)

// Sort says how an output is compared.
type Sort string

// The sorts of outputs.
const (
	Events   Sort = "events"  // the same records in each run
	Masked   Sort = "masked"  // records with parts that vary, which are found by their markers or stable words
	Counted  Sort = "counted" // records with nothing stable but their number
	Table    Sort = "table"   // the last value of each key
	Noise    Sort = "noise"   // heartbeats and the like, which are not judged at all
	State    Sort = "state"   // the program's own state or status, which only the audit judges
	Varying  Sort = "varying" // nothing is stable, so only the audit judges it
	Reported Sort = "sent"    // the test has called Sent, so only the audit judges it
)

// Compared reports whether runs are compared by outputs of this sort.
func (s Sort) Compared() bool { return s != Noise && s != State && s != Varying && s != Reported }

// sortOf returns the sort of an output that was learned as a log, unless it is bookkeeping.
func (n *Normal) sortOf(m *model, logs []match.Records) Sort {
	o := n.Outputs[m.name]
	mayBeTable := o.Compacted || m.Varies || (m.Unmarked > 0 && n.hasChangelog(o))
	switch {
	case o.Trimmed:
		return Varying
	case mayBeTable && sameKeys(logs...):
		return Table
	case o.Compacted && m.MayOnlyCount() && equalKeys(logs...): // Such a topic refuses records without a key, so an empty key is a key too.
		return Table
	case m.Varies && !m.HasMarkers():
		return Varying
	case m.Exact:
		return Events
	case m.OnlyCounted():
		return Counted
	}
	return Masked
}

// hasChangelog reports whether an output has the keys of a compacted topic, as an aggregate has those of its changelog.
func (n *Normal) hasChangelog(o Output) bool {
	for _, other := range n.Outputs {
		if other.Compacted && sameKeys(o.Records, other.Records) {
			return true
		}
	}
	return false
}

// sameKeys reports whether all records have keys, and all lists the same ones.
func sameKeys(lists ...match.Records) bool {
	for _, records := range lists {
		for _, r := range records.All() {
			if r.Key == "" {
				return false
			}
		}
	}
	return equalKeys(lists...)
}

// equalKeys reports whether all lists have records, and the same keys. The empty key counts as one.
func equalKeys(lists ...match.Records) bool {
	var first map[string]bool
	for i, records := range lists {
		keys := map[string]bool{}
		for _, r := range records.All() {
			keys[r.Key] = true
		}
		if i > 0 && !maps.Equal(first, keys) {
			return false
		}
		first = keys
	}
	return len(first) > 0
}

// sortOfBookkeeping returns another sort for an output that does not show the program's work.
func (n *Normal) sortOfBookkeeping(m *model, runs []History) Sort {
	unprompted := slices.ContainsFunc(runs, func(h History) bool { return h.Outputs[m.name].Unprompted })
	variesBesideWork := n.isService() && m.sort == Varying && len(n.Outputs) > 1
	switch {
	case slices.Contains(n.Sent, m.name):
		return Reported
	case n.isFrameworkState(m.name):
		return State
	case m.Traced > 0 && !n.tracesMore(m.Traced):
		return m.sort
	case n.Endless:
		return Varying
	case (unprompted || variesBesideWork) && n.Outputs[m.name].Records.Alike():
		return Noise
	case n.isStatus(m.name):
		return State
	}
	return m.sort
}

// IsWorkingOff reports whether an output has markers of the work, and as yet fewer records than there is work. They come from
// a slow handler with a backlog then, however alike and regular they are.
func (h *History) IsWorkingOff(output string) bool {
	if h.Outputs[output].Records.Len() >= h.Work() {
		return false
	}
	n := Learn(*h)
	traced := n.models[output].Traced
	return traced > 0 && !n.tracesMore(traced)
}

// HasBacklog reports whether an output has the markers of only some of the work, in at most one record for each item. An
// output that repeats its markers, as a periodic summary does, grows without any further work.
func (h *History) HasBacklog(output string) bool {
	m := Learn(*h).models[output]
	return m.Traced > 0 && m.Untraced() > 0 && h.Outputs[output].Records.Len() <= m.Traced
}

// tracesMore reports whether some output has markers of more than a number of items. The few markers of another output
// may then be there by chance, as the input "a" is in a heartbeat of the cluster "A".
func (n *Normal) tracesMore(items int) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(n.models)), func(m *model) bool { return m.Traced > items })
}

func (n *Normal) isService() bool { return n.End == Stopped && n.Work() > 0 }

// isStatus reports whether a service writes an output before it gets work, or a program keeps its own state in it.
func (n *Normal) isStatus(name string) bool {
	if name == Results { // its rows may be there from the start, and only be updated
		return false
	}
	o := n.Outputs[name]
	workShowsElsewhere := n.tracesMore(0)
	early := o.Early
	if len(n.Calls) > 1 && workShowsElsewhere {
		early = n.Calls[0].Caused[name].Len()
	}
	if n.isService() && early > 0 && early >= o.Records.Len() {
		return true
	}
	return o.Compacted && workShowsElsewhere && (o.Read || (n.isService() && o.Early > 0))
}

// isFrameworkState reports whether a topic belongs to Kafka Streams, Faust, Quix Streams or MirrorMaker 2. Its
// records depend on their caches and timers. A name alone proves nothing: the program must also read the topic, or be a
// consumer that has created it as a compacted one.
func (h *History) isFrameworkState(topic string) bool {
	o := h.Outputs[topic]
	createdForState := h.Input.Delivered && o.Compacted && !o.Provided
	return hasFrameworkName(topic) && (o.Read || createdForState)
}

func hasFrameworkName(topic string) bool {
	ofMirrorMaker := strings.HasSuffix(topic, ".checkpoints.internal") || (strings.HasPrefix(topic, "mm2-") && strings.HasSuffix(topic, ".internal"))
	return ofMirrorMaker || strings.HasSuffix(topic, "-changelog") || strings.HasSuffix(topic, "-repartition") ||
		strings.HasPrefix(topic, "changelog__") || strings.HasPrefix(topic, "repartition__")
}
