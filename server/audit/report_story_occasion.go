package audit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/internal/audit/basis"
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
		return cmp.Or(r.faultsBehind(refusal, f.Basis.Response), blamed.asOccasion())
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
func (r *Report) faultsBehind(index int, how basis.Response) string {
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
	ofFollowers := strings.Join(faultsOfReplication(refusal, earlier), ", and ")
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
func (r *Report) endOfLeadership(index int) Event {
	refusal := r.Timeline[index]
	var down, end Event
	for i, e := range r.Timeline {
		leads := e.Kind == Leads && e.sharesPartition(refusal)
		switch {
		case e.Broker != refusal.Broker:
			if leads {
				end = cmp.Or(end, down, e)
			}
		case e.Kind == NodeDown:
			down = e
		case e.Kind == NodeUp:
			down = Event{}
		case leads && i < index:
			end = Event{}
		case leads: // It leads again, so later events have nothing to do with the refusal.
			return end
		}
	}
	return cmp.Or(end, down)
}

// repairs have the names of the events that end the faults between brokers.
var repairs = map[string]string{"split": "heal", "cut": "heal", "delay": "heal", "lose": "heal", "hold": "release"}

// faultsShown is how many faults the line names.
const faultsShown = 3

// faultsOfReplication describes the latest faults of brokers and links that have begun since the last success in the partition of a
// refusal, and have not been repaired. The timeline does not show which of them was decisive.
func faultsOfReplication(refusal Event, earlier []Event) (faults []string) {
	isBack := map[int32]bool{}
	hasFollowed := map[string]bool{}
	for _, e := range slices.Backward(earlier) {
		repair, isOfLink := repairs[e.Name]
		switch {
		case e.Kind == Acknowledged && e.sharesPartition(refusal), len(faults) == faultsShown:
			return faults
		case e.holdsOtherPartition(refusal):
			continue
		case e.Kind == NodeUp:
			isBack[e.Broker] = true
		case e.Kind == NodeDown && !isBack[e.Broker], isOfLink && !hasFollowed[repair]:
			faults = slices.Insert(faults, 0, e.asOccasion())
		}
		hasFollowed[e.Name] = true
	}
	return faults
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
