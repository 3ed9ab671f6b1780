package explore

import (
	"fmt"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/callsite"
	"github.com/minikafka/minikafka/internal/explore/scenario"
	"github.com/minikafka/minikafka/internal/explore/watch"
)

// requestsOfGroups are the points that a consumer adds to a plan.
var requestsOfGroups = slices.Concat(watch.Joins, []string{"SyncGroup", "OffsetFetch", "OffsetCommit"})

// announceGroups tells a test that most of its runs are for consumer groups. If all are, the groups are what it tests.
func (e *explorer) announceGroups(planned []scenario.Scenario) {
	ofGroups := 0
	for _, s := range planned {
		if slices.Contains(requestsOfGroups, s.Request) {
			ofGroups++
		}
	}
	if e.Notify == nil || 2*ofGroups <= len(planned) || ofGroups == len(planned) {
		return
	}
	e.Notify(fmt.Sprintf("%d of the %d planned runs have their accident in a consumer group. "+
		"If the consumers are not under test, stop them before the exploration, or start them only if %s is true.",
		ofGroups, len(planned), callsite.Method(e.Site, "FirstRun")))
	e.Notify = nil // A second plan need not repeat it.
}
