package explanations

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/minikafka/minikafka/server/audit"
)

// This file reads the facts that a text claims, and compares them with those of the history. Any true wording passes, once a
// pattern here can read it. A broker that no pattern reads is a mistake, so that a new sentence cannot go unchecked.

// claim is a part of a text.
type claim struct {
	*history
	// at is the time of the finding or the event, and record is one of the finding's.
	at      time.Time
	record  *record
	finding *audit.Finding
	// brokers are those that it names, and how is its fault, if it has one.
	brokers []int32
	how     string
}

// settling is a time within which the test looks at the logs of a broker that has begun to lead, unless a step takes longer.
const settling = 2 * ms

// reading is a kind of claim.
type reading struct {
	rule    string
	pattern *regexp.Regexp
	holds   func(claim) bool
}

func read(rule, pattern string, holds func(claim) bool) reading {
	return reading{rule, regexp.MustCompile(pattern), holds}
}

const (
	stopped = `broker \d (?:crashed|lost power|shut down|hung)`
	inSync  = `(?:only broker \d is|brokers [\d ]+ are|no broker is) in sync`
	leads   = `broker \d leads \S+ from offset \d+`
)

// The readings of each text are tried in order, and each takes its part out of the text.
var (
	inTimelines = []reading{
		read("a broker of the timeline had its fault", stopped, claim.beginsFault),
		read("a broker of the timeline runs again", `broker \d runs again`, claim.endsFault),
		read("the timeline has the ISR", inSync, func(c claim) bool { return c.wasISR(c.brokers, moment(c.at)) }),
		read("a leader of the timeline was not in sync", leads+`, not in sync`, claim.wasElectedOutOfSync),
		read("a leader of the timeline was appointed", leads, claim.wasAppointed),
	}
	inOccasions = []reading{
		read("the occasion is a fault of that time and of that partition", stopped, claim.isOccasion),
		read("the occasion is a cut of that time and of that partition", `the links? (?:between|from) .*? (?:is|are) cut`, claim.isOccasion),
		read("the occasion is a hold of that time", `the followers of \S+ stop copying`, claim.isOccasion),
		read("the occasion has the ISR", inSync, claim.isISROfRequest),
		read("the occasion's leader was appointed", leads, claim.wasAppointed),
	}
	inCauses = []reading{
		read("a refusal has the ISR", inSync, claim.isISROfRequest),
		read("a request failed because of its broker's fault", `because `+stopped, claim.hasHitRequest),
		read("a request's own broker closed the connection", `broker \d closed the connection`, func(c claim) bool { return c.brokers[0] == c.record.broker }),
		read("a leader stopped before the next one had a copy", stopped+` before broker \d, the next leader, had a copy`, claim.stoppedBeforeCopy),
		read("a leader was replaced before the next one had a copy", `broker \d became leader instead of broker \d before it had a copy`, claim.replacedBeforeCopy),
		read("the leader that stopped had the record", stopped, claim.isOccasion),
		read("the elected broker lost the record in a power cut", `broker \d was elected leader, but had lost its unsynced records`, claim.lostInPowerCut),
		read("a broker lost the record in a power cut", `broker \d (?:had )?lost the records (?:that were not synced|in a power cut)`, claim.lostInPowerCut),
		read("the elected broker was not in sync", `broker \d was elected leader though it was not in sync`, claim.wasElectedOutOfSync),
		read("a broker restarted without the record", `broker \d restarted without the records`, claim.restartedWithout),
		read("the new leader lacked the record", `broker \d became leader without the records`, claim.ledWithout),
		read("a power cut took the record from a broker", `the power failed before the records were synced`, claim.lostInAnyPowerCut),
		read("a replica lost power", `after a power cut`, claim.followsPowerCut),
		read("only stopped brokers have the record", `only stopped brokers have the records`, claim.isOnlyOnStopped),
	}
)

var (
	brokersNamed = regexp.MustCompile(`brokers? ((?:\d ?)+)`)
	faultNamed   = regexp.MustCompile(`crashed|lost power|shut down|hung|between|from broker|stop copying`)
	whenLine     = regexp.MustCompile(`(?m)^  when (.*(?:\n {8,}.*)*)`)
)

// untrueClaims checks the timeline, and the occasion and the cause of each finding. A cause must hold for all records of its
// finding, and an occasion for one of them.
func (h *history) untrueClaims() (mistakes []mistake) {
	note := func(finding int, rules []string, text string) {
		for _, rule := range rules {
			mistakes = append(mistakes, mistake{finding, rule, text})
		}
	}
	for _, e := range h.report.Timeline {
		text := fmt.Sprintf("broker %d %s", e.Broker, e.Text)
		if e.Kind == audit.ISR {
			text = e.Text
		}
		if slices.Contains([]audit.EventKind{audit.NodeDown, audit.NodeUp, audit.ISR, audit.Leads}, e.Kind) {
			note(inTimeline, claim{history: h, at: e.Time}.broken(inTimelines, text), clock(e.Time)+" "+text)
		}
	}
	for i, f := range h.report.Findings {
		when := h.occasionOf(f)
		text := fmt.Sprintf("%s %v at %s; when: %s; why: %s", f.Kind, valuesOf(f), clock(f.Time), when, f.Cause)
		var ofOccasion []string
		for j, value := range valuesOf(f) {
			c := claim{history: h, at: f.Time, record: h.records[value], finding: &f}
			note(i, c.broken(inCauses, f.Cause), text)
			if j == 0 || len(ofOccasion) > 0 {
				ofOccasion = c.broken(inOccasions, when)
			}
		}
		note(i, ofOccasion, text)
	}
	return mistakes
}

func valuesOf(f audit.Finding) (values []string) {
	for _, r := range f.All {
		values = append(values, r.Value)
	}
	return values
}

// occasionOf returns the line "when" of a finding, or "".
func (h *history) occasionOf(f audit.Finding) string {
	alone := *h.report
	alone.Findings = []audit.Finding{f}
	if match := whenLine.FindStringSubmatch(alone.String()); match != nil {
		return strings.Join(strings.Fields(match[1]), " ")
	}
	return ""
}

// broken returns the rules that the claims of a text break.
func (c claim) broken(readings []reading, text string) (rules []string) {
	text = strings.ToLower(text)
	for _, r := range readings {
		text = r.pattern.ReplaceAllStringFunc(text, func(part string) string {
			if !r.holds(c.about(part)) {
				rules = append(rules, r.rule)
			}
			return ""
		})
	}
	if brokersNamed.MatchString(text) {
		rules = append(rules, "this test can read each claim about a broker")
	}
	return rules
}

func (c claim) about(text string) claim {
	for _, match := range brokersNamed.FindAllStringSubmatch(text, -1) {
		for number := range strings.FieldsSeq(match[1]) {
			id, _ := strconv.ParseInt(number, 10, 32) // The pattern allows only digits.
			c.brokers = append(c.brokers, int32(id))
		}
	}
	c.how = faultNamed.FindString(text)
	if link, is := map[string]string{"between": isolated, "from broker": linkCut, "stop copying": held}[c.how]; is {
		c.how = link
	}
	return c
}

// hasFault reports whether the history has the claim's fault with some property.
func (c claim) hasFault(property func(*fault) bool) bool {
	return slices.ContainsFunc(c.faults, func(f *fault) bool { return f.how == c.how && f.brokersAre(c.brokers...) && property(f) })
}

func (c claim) beginsFault() bool {
	return c.hasFault(func(f *fault) bool { return f.from.Equal(c.at) })
}

func (c claim) endsFault() bool {
	return slices.ContainsFunc(c.faults, func(f *fault) bool { return f.isOfNode(c.brokers[0]) && f.until.Equal(c.at) })
}

func (c claim) isISROfRequest() bool {
	return c.wasISR(slices.Sorted(slices.Values(c.brokers)), c.record.request)
}

// hasReign reports whether the claim's first broker had a reign with some property. A broker can learn late of its
// appointment, so the reign may be over at the time of an event. A finding can have records of later reigns too.
func (c claim) hasReign(property func(reign) bool) bool {
	return c.hasGapAt(c.at) || slices.ContainsFunc(c.reigns(), func(r reign) bool {
		return r.broker == c.brokers[0] && (c.finding != nil || !r.from.After(c.at)) && property(r)
	})
}

func (c claim) wasAppointed() bool { return c.hasReign(func(reign) bool { return true }) }

func (c claim) wasElectedOutOfSync() bool {
	return c.hasReign(func(r reign) bool { return !r.wasInSync })
}

func (c claim) ledWithout() bool {
	return c.hasReign(func(r reign) bool { return !c.record.isOn(r.broker, moment(r.from.Add(settling))) })
}

func (c claim) hasHitRequest() bool {
	return c.brokers[0] == c.record.broker && c.hasFault(func(f *fault) bool { return f.overlaps(c.record.request) })
}

// isOccasion accepts a fault of the partition's replicas, or of the broker that had a failed request.
// For a record that was stored and is gone, it must have ended the
// reign of a leader that had it. For a request to a former leader, it must have ended the last reign of that broker. For
// another request, it must have been in force meanwhile.
func (c claim) isOccasion() bool {
	r := c.record
	hasNoReplica := func(broker int32) bool { return int(broker) >= c.Replicas }
	switch {
	case c.finding.First < 0 && len(c.brokers) == 1 && c.how != isolated && c.hasHitRequest():
		return true
	case slices.ContainsFunc(c.brokers, hasNoReplica):
		return false
	case c.finding.First >= 0 && (c.finding.IsLoss() || c.finding.Kind == audit.Unavailable):
		return slices.ContainsFunc(c.reigns(), c.endsReignWithRecord)
	case strings.Contains(c.finding.Cause, "NOT_LEADER"):
		last := reign{broker: -1}
		for _, reign := range c.reigns() {
			if reign.broker == r.broker && !reign.from.After(r.request.from) {
				last = reign
			}
		}
		return c.hasFault(func(f *fault) bool { return c.hasEnded(f, last, r.request.until) })
	}
	return c.hasFault(func(f *fault) bool { return f.overlaps(r.request) })
}

// endsReignWithRecord reports whether the claim's fault has ended a reign whose leader has stored or copied the record.
func (c claim) endsReignWithRecord(r reign) bool {
	return c.hadRecord(r.broker) && c.hasFault(func(f *fault) bool { return c.hasEnded(f, r, c.report.To) })
}

// hadRecord also counts the broker that has acknowledged a record, because a former leader may remove it at once.
func (c claim) hadRecord(broker int32) bool {
	return broker == c.record.broker || len(c.record.copies[broker]) > 0
}

// succeeds reports whether a broker led after a reign, and had never had the record by then. Brokers that were appointed
// in between must not have had it either.
func (c claim) succeeds(broker int32, earlier reign) bool {
	for _, r := range c.reigns() {
		switch {
		case earlier.until.IsZero() || r.from.Before(earlier.until) || r == earlier:
		case c.record.isOn(r.broker, span{until: r.from}):
			if r.broker != earlier.broker {
				return false
			}
		case r.broker == broker:
			return true
		}
	}
	return false
}

func (c claim) stoppedBeforeCopy() bool {
	next := c.brokers[1]
	c.brokers = c.brokers[:1]
	return slices.ContainsFunc(c.reigns(), func(r reign) bool { return c.endsReignWithRecord(r) && c.succeeds(next, r) })
}

func (c claim) replacedBeforeCopy() bool {
	next, former := c.brokers[0], c.brokers[1]
	return c.hadRecord(former) && slices.ContainsFunc(c.reigns(), func(r reign) bool { return r.broker == former && c.succeeds(next, r) })
}

// lostInPowerCut reports whether a broker had the record when it lost power, and not at the first look after that.
func (c claim) lostInPowerCut() bool {
	c.how = lostPower
	return c.hasFault(func(f *fault) bool {
		return slices.ContainsFunc(c.record.copies[c.brokers[0]], func(held span) bool { return held.overlaps(moment(f.from)) && !c.SyncsEvery })
	})
}

func (c claim) lostInAnyPowerCut() bool {
	for broker := range int32(brokers) {
		if c.brokers = []int32{broker}; c.lostInPowerCut() {
			return true
		}
	}
	return false
}

func (c claim) followsPowerCut() bool {
	return slices.ContainsFunc(c.faults, func(f *fault) bool {
		return f.how == lostPower && int(f.brokers[0]) < c.Replicas && f.from.Before(c.at)
	})
}

func (c claim) restartedWithout() bool {
	hasRestarted := slices.ContainsFunc(c.faults, func(f *fault) bool { return f.endsProcess(c.brokers[0]) && f.from.After(c.record.request.from) })
	return hasRestarted && c.hadRecord(c.brokers[0])
}

func (c claim) isOnlyOnStopped() (isKept bool) {
	now := moment(c.report.To)
	for broker := range int32(brokers) {
		if !c.record.isOn(broker, now) {
			continue
		}
		if !slices.ContainsFunc(c.faults, func(f *fault) bool { return f.isOfNode(broker) && f.overlaps(now) }) {
			return false
		}
		isKept = true
	}
	return isKept
}
