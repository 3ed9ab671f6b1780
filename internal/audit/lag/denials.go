package lag

import (
	"fmt"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/base/lists"
)

// Denial is an operation that the ACLs have refused. A consumer without rights may never join its group, so no group shows that.
type Denial struct {
	ClientID string
	// Operation and Resource are such as READ and TOPIC:orders.
	Operation, Resource string
	At                  time.Time
}

// Deny records a denial in place of the last one of its operation and resource.
func (all *Requests) Deny(d Denial) {
	others := slices.DeleteFunc(all.denials, func(old Denial) bool { return old.Operation == d.Operation && old.Resource == d.Resource })
	all.denials = slices.Insert(others[:min(len(others), topicsKept-1)], 0, d)
}

// DescribeDenials returns a line about the denials since some time, or "" if there are none.
func (all *Requests) DescribeDenials(since, now time.Time) string {
	denials := lists.Filter(all.denials, func(d Denial) bool { return !d.At.Before(since) })
	if len(denials) == 0 {
		return ""
	}
	return "The ACLs have denied: " + some(lists.Map(denials, func(d Denial) string {
		return fmt.Sprintf("%s on %s (to %s, %.1fs ago)", d.Operation, quote(d.Resource), quote(d.ClientID), now.Sub(d.At).Seconds())
	}))
}
