package audit

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/base/lists"
)

// This file writes the line "when" of a finding. It looks at the finished timeline, because a former leader can refuse
// a batch before the next one has begun to lead.

// occasion says when a finding has happened: in an accident, at the fault that has failed its request, or else at the
// first event that it blames. It may return "".
func (r *Report) occasion(f *Finding) string {
	isBlamed := func(e Event) bool { return slices.Contains(f.Events, e.Seq) }
	first := slices.IndexFunc(r.Timeline, isBlamed)
	if first < 0 {
		return ""
	}
	blamed := r.Timeline[first]
	if accident := accidentAt(blamed, r.Timeline[:first]); accident != "" {
		return accident
	}
	refusal := slices.IndexFunc(r.Timeline, func(e Event) bool { return e.Kind == Refused && isBlamed(e) })
	if refusal >= 0 && (blamed.Kind == Refused || blamed.Kind == ISR) {
		return cmp.Or(r.faultsBehind(refusal, f), blamed.asOccasion())
	}
	return blamed.asOccasion()
}

// asOccasion describes an event. It returns "" for the zero Event, and for a refusal, which the finding's cause names already.
func (e Event) asOccasion() string {
	if e.Kind == "" || e.Kind == Refused {
		return ""
	}
	subject := basis.PartIf(e.Broker >= 0 && e.Kind != ISR, fmt.Sprintf("broker %d", e.Broker))
	return basis.List(" ", subject, e.Text)
}

// accidentAt returns the story of the accident that was under way at an event, or "".
func accidentAt(event Event, earlier []Event) string {
	const lateResponse = 100 * time.Millisecond // An accident may end just before its request gets the response.
	for _, e := range slices.Backward(earlier) {
		if e.Name == "repaired" && (event.Kind != Refused || event.Time.Sub(e.Time) > lateResponse) {
			break
		}
		if e.Accident != "" {
			return e.Accident
		}
	}
	return ""
}

// faultsBehind describes the faults that can explain the refusal at an index of the timeline. It may return "".
func (r *Report) faultsBehind(index int, f *Finding) string {
	how := f.Basis.Response
	refusal, earlier := r.Timeline[index], r.Timeline[:index]
	switch {
	case how.Injected:
		return latestNamed("fault", refusal.Broker, earlier).asOccasion()
	case how.ErrorCode == kerr.NotLeaderForPartition.Code:
		return r.endOfLeadership(index).asOccasion()
	case how.ErrorCode == kerr.KafkaStorageError.Code:
		return latestNamed("disk", refusal.Broker, earlier).asOccasion()
	case !slices.Contains(errorsOfReplication, how.ErrorCode):
		return ""
	}
	before := r.Timeline[max(index-1, 0)]
	ofLeader := basis.PartIf(before.Kind == Fault && before.Broker == refusal.Broker, before.asOccasion())
	if f.Producer != nil && f.Producer.Acks != -1 { // Its request does not wait for followers.
		return ofLeader
	}
	ofFollowers := strings.Join(faultsOfReplication(refusal, earlier, f.Basis.Replicas), ", and ")
	if how.ErrorCode == basis.NoResponse { // The leader may have closed the connection.
		return cmp.Or(ofLeader, ofFollowers)
	}
	return cmp.Or(ofFollowers, ofLeader)
}

// errorsOfReplication are what a request can get if the followers do not copy its records.
var errorsOfReplication = []int16{basis.NoResponse, kerr.RequestTimedOut.Code, kerr.NotEnoughReplicas.Code, kerr.NotEnoughReplicasAfterAppend.Code}

func latestNamed(name string, broker int32, events []Event) Event {
	for _, e := range slices.Backward(events) {
		if e.Name == name && e.Broker == broker {
			return e
		}
	}
	return Event{}
}

// endOfLeadership returns the outage in which the broker of a refusal has lost its partition, or else the start of its successor.
// It returns the zero Event if a later leader has stopped since, because the broker may have been appointed again without learning of it.
func (r *Report) endOfLeadership(index int) Event {
	refusal := r.Timeline[index]
	var down, end, leader Event
	hasLed := false
	isOutdated := false
	for _, e := range r.Timeline[:index] {
		leads := e.Kind == Leads && e.sharesPartition(refusal)
		if leads {
			leader = e
		}
		switch {
		case e.Broker != refusal.Broker:
			isOutdated = isOutdated || (end.Kind != "" && e.Kind == NodeDown && e.Broker == leader.Broker)
			if leads && hasLed {
				end = cmp.Or(end, down, e)
			}
		case leads:
			hasLed = true
			isOutdated = false
			down = Event{}
			end = Event{}
		case hasLed:
			down = outageAfter(down, e)
		}
	}
	if isOutdated {
		return Event{}
	}
	return cmp.Or(end, down, r.imminentLeader(index))
}

// outageAfter returns the outage of a leader after one of its events, or the zero Event. Only a pause can end with the broker still the leader.
func outageAfter(down, e Event) Event {
	mayResume := down.Kind == "" || down.Name == "pause"
	switch {
	case e.Kind == NodeDown && mayResume:
		return e
	case e.Kind == NodeUp && mayResume:
		return Event{}
	}
	return down
}

// imminentLeader returns the start of the next leader after a refusal, unless a fault or a repair has come first.
func (r *Report) imminentLeader(index int) Event {
	refusal := r.Timeline[index]
	for _, e := range r.Timeline[index:] {
		switch {
		case e.Kind == NodeDown, e.Kind == NodeUp, e.Kind == Fault:
			return Event{}
		case e.Kind == Leads && e.sharesPartition(refusal) && e.Broker != refusal.Broker:
			return e
		}
	}
	return Event{}
}

// repairs have the names of the events that end the faults between brokers.
var repairs = map[string]string{"split": "heal", "cut": "heal", "delay": "heal", "lose": "heal", "hold": "release"}

// faultsShown is how many faults the line names.
const faultsShown = 3

// faultsOfReplication describes the latest faults of the replicas and their links that have begun since the last success in the
// partition of a refusal, and have not been repaired. The timeline does not show which of them was decisive.
func faultsOfReplication(refusal Event, earlier []Event, replicas []int32) (faults []string) {
	hasChanged := map[int32]bool{}
	hasFollowed := map[string]bool{}
	for _, e := range slices.Backward(earlier) {
		repair, isOfLink := repairs[e.Name]
		isInForce := (e.Kind == NodeDown && !hasChanged[e.Broker]) || (isOfLink && !hasFollowed[repair])
		switch {
		case e.Kind == Acknowledged && e.sharesPartition(refusal), len(faults) == faultsShown:
			return faults
		case e.holdsOtherPartition(refusal):
			continue
		case isInForce && !e.spares(replicas) && !slices.Contains(faults, e.asOccasion()):
			faults = slices.Insert(faults, 0, e.asOccasion())
		}
		if e.Kind == NodeDown || e.Kind == NodeUp {
			hasChanged[e.Broker] = true
		}
		hasFollowed[e.Name] = true
	}
	return faults
}

// brokerNamed matches a broker in the text of a fault. An event has no other place for the ends of a link.
var brokerNamed = regexp.MustCompile(`broker \d+`)

// spares reports whether a fault cannot keep some replicas from copying: it is of a broker without a replica, or of a link to one.
func (e Event) spares(replicas []int32) bool {
	names := lists.Map(replicas, func(id int32) string { return fmt.Sprintf("broker %d", id) })
	named := brokerNamed.FindAllString(e.asOccasion(), -1)
	others := len(lists.Filter(named, func(name string) bool { return !slices.Contains(names, name) }))
	isOneSide := e.Name == "split" && (others < len(named) || strings.Contains(e.Text, "controller"))
	return replicas != nil && others > 0 && !isOneSide
}

// holdsOtherPartition reports whether an event begins or ends a hold that does not concern a refusal. Such an event has no Topic,
// because each partition's timeline shows it. So this looks for the partition's name, whatever the words around it are.
func (e Event) holdsOtherPartition(refusal Event) bool {
	isOfHold := e.Name == "hold" || e.Name == "release"
	return isOfHold && !slices.Contains(strings.Fields(e.Text), basis.PartitionText(refusal.Topic, refusal.Partition))
}

func (e Event) sharesPartition(other Event) bool {
	return e.Topic == other.Topic && e.Partition == other.Partition
}
