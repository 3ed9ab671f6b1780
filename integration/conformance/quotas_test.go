package conformance_test

import "github.com/twmb/franz-go/pkg/kmsg"

// quota is whom a quota limits: a user, a client id, or both. "*" stands for the default.
type quota struct{ user, client string }

func (q quota) entity() (parts []kmsg.AlterClientQuotasRequestEntryEntity) {
	for kind, name := range map[string]string{"user": q.user, "client-id": q.client} {
		part := kmsg.AlterClientQuotasRequestEntryEntity{Type: kind, Name: &name}
		if name == "*" {
			part.Name = nil
		}
		if name != "" {
			parts = append(parts, part)
		}
	}
	return parts
}

// limit sets a limit, or removes it if it is 0, and returns the answer.
func (e *env) limit(q quota, name string, limit float64) code {
	req := request(kmsg.NewPtrAlterClientQuotasRequest(), 1)
	req.Entries = []kmsg.AlterClientQuotasRequestEntry{{
		Entity: q.entity(), Ops: []kmsg.AlterClientQuotasRequestEntryOp{{Key: name, Value: limit, Remove: limit == 0}},
	}}
	return code(ask[*kmsg.AlterClientQuotasResponse](e, e.controller(), req).Entries[0].ErrorCode)
}

// limits returns the limits of a quota as a broker knows them.
func (e *env) limits(broker int32, q quota) map[string]float64 {
	req := request(kmsg.NewPtrDescribeClientQuotasRequest(), 1)
	req.Strict = true
	for _, part := range q.entity() {
		by := kmsg.DescribeClientQuotasRequestComponent{EntityType: part.Type, Match: part.Name}
		if part.Name == nil {
			by.MatchType = kmsg.QuotasMatchTypeDefault
		}
		req.Components = append(req.Components, by)
	}
	limits := map[string]float64{}
	for _, found := range ask[*kmsg.DescribeClientQuotasResponse](e, broker, req).Entries {
		for _, v := range found.Values {
			limits[v.Key] = v.Value
		}
	}
	return limits
}
