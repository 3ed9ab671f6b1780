package adminapi

import (
	"cmp"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/quotas"
)

// quotaTypes are the names of the parts of a [election.QuotaEntity].
var quotaTypes = []string{"user", "client-id", "ip"}

// DescribeClientQuotas serves DescribeClientQuotas (48), versions 0-1.
func DescribeClientQuotas(r *broker.Request, q *kmsg.DescribeClientQuotasRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DescribeClientQuotasResponse)
	var f quotaFilter
	for _, c := range q.Components {
		if err := f.add(c); err != nil {
			resp.ErrorCode, resp.ErrorMessage = apiError(err)
			return resp, nil
		}
	}
	resp.ErrorMessage, resp.Entries = new(string), []kmsg.DescribeClientQuotasResponseEntry{} // not null
	for _, quota := range r.Broker.Image().Quotas {
		if f.selects(quota.Entity, q.Strict) {
			resp.Entries = append(resp.Entries, describeQuota(quota))
		}
	}
	return resp, nil
}

// quotaFilter has the names that the parts of an entity must have. "" selects all names, nil
// also entities without the part.
type quotaFilter [3]*string

// add adds a component (ClientQuotasImage.describe).
func (f *quotaFilter) add(c kmsg.DescribeClientQuotasRequestComponent) error {
	const user, clientID, ip = 0, 1, 2
	part := slices.Index(quotaTypes, c.EntityType)
	switch {
	case c.EntityType == "":
		return invalid("Invalid empty entity type.")
	case part < 0:
		return broker.Refuse(kerr.UnsupportedVersion, "Unsupported entity type "+c.EntityType)
	case f[part] != nil:
		return invalid("Entity type %s cannot appear more than once in the filter.", c.EntityType)
	case c.MatchType < 0 || c.MatchType > kmsg.QuotasMatchTypeAny:
		return invalid("Unknown match type %d", c.MatchType)
	case (c.MatchType == kmsg.QuotasMatchTypeExact) != (c.Match != nil):
		return invalid("Only an exact match has a match string.")
	}
	name := map[kmsg.QuotasMatchType]string{kmsg.QuotasMatchTypeDefault: election.QuotaDefault}[c.MatchType]
	if f[part] = &name; c.Match != nil {
		name = quotas.Escape(*c.Match)
	}
	if f[ip] != nil && (f[user] != nil || f[clientID] != nil) {
		return invalid("Invalid entity filter component combination. IP filter component should not be used with user or clientId filter component.")
	}
	return nil
}

func (f *quotaFilter) selects(e election.QuotaEntity, strict bool) bool {
	for part, name := range e {
		switch wanted := f[part]; {
		case wanted == nil && strict && name != "",
			wanted != nil && name == "",
			wanted != nil && *wanted != "" && *wanted != name:
			return false
		}
	}
	return true
}

func describeQuota(q election.Quota) kmsg.DescribeClientQuotasResponseEntry {
	out := kmsg.NewDescribeClientQuotasResponseEntry()
	for part, name := range q.Entity {
		if name == "" {
			continue
		}
		e := kmsg.NewDescribeClientQuotasResponseEntryEntity()
		if e.Type = quotaTypes[part]; name != election.QuotaDefault {
			e.Name = new(quotas.Unescape(name))
		}
		out.Entity = append(out.Entity, e)
	}
	// Kafka lists client-id before user, and some clients rely on that.
	slices.SortFunc(out.Entity, func(a, b kmsg.DescribeClientQuotasResponseEntryEntity) int { return cmp.Compare(a.Type, b.Type) })
	for _, key := range slices.Sorted(maps.Keys(q.Limits)) {
		v := kmsg.DescribeClientQuotasResponseEntryValue{Key: key, Value: q.Limits[key]}
		out.Values = append(out.Values, v)
	}
	return out
}
