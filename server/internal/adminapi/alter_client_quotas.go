package adminapi

import (
	"cmp"
	"context"
	"errors"
	"math"
	"net"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/quotas"
)

// AlterClientQuotas serves AlterClientQuotas (49), versions 0-1.
func AlterClientQuotas(r *broker.Request, q *kmsg.AlterClientQuotasRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.AlterClientQuotasResponse)
	errs := make([]error, len(q.Entries))
	var command election.AlterQuotas
	for i, e := range q.Entries {
		var c election.QuotaChange
		if c, errs[i] = quotaChange(e); errs[i] == nil {
			command.Changes = append(command.Changes, c)
		}
	}
	var err error
	if !q.ValidateOnly && len(command.Changes) > 0 {
		err = change(r, &command)
	}
	for i, e := range q.Entries {
		out := kmsg.NewAlterClientQuotasResponseEntry()
		out.ErrorCode, out.ErrorMessage = apiError(cmp.Or(errs[i], err))
		for _, named := range e.Entity {
			out.Entity = append(out.Entity, kmsg.AlterClientQuotasResponseEntryEntity{Type: named.Type, Name: named.Name})
		}
		// Kafka lists client-id before user, whatever the order in the request.
		slices.SortStableFunc(out.Entity, func(a, b kmsg.AlterClientQuotasResponseEntryEntity) int { return cmp.Compare(a.Type, b.Type) })
		resp.Entries = append(resp.Entries, out)
	}
	return resp, nil
}

// quotaChange checks an entry (ClientQuotaControlManager.alterClientQuotaEntity).
func quotaChange(e kmsg.AlterClientQuotasRequestEntry) (election.QuotaChange, error) {
	c := election.QuotaChange{Limits: map[string]*float64{}}
	for _, named := range e.Entity {
		part := slices.Index(quotaTypes, named.Type)
		if part < 0 {
			return c, invalid("Unhandled client quota entity type: %s", named.Type)
		}
		if c.Entity[part] = election.QuotaDefault; named.Name != nil {
			c.Entity[part] = quotas.Escape(*named.Name)
		}
	}
	if c.Entity == (election.QuotaEntity{}) {
		return c, invalid("Invalid empty client quota entity")
	}
	ofAddress := c.Entity[2] != ""
	if ofAddress && (c.Entity[0] != "" || c.Entity[1] != "") {
		return c, invalid("Invalid quota entity combination, IP entity should not be combined with User or ClientId")
	}
	if !knownHost(c.Entity[2]) {
		return c, invalid("%s is not a valid IP or resolvable host.", c.Entity[2])
	}
	for _, op := range e.Ops {
		if _, twice := c.Limits[op.Key]; twice {
			return c, invalid("Duplicate quota key %s", op.Key)
		}
		if c.Limits[op.Key] = nil; !op.Remove {
			c.Limits[op.Key] = &op.Value
			if err := checkQuota(op.Key, op.Value, ofAddress); err != nil {
				return c, err
			}
		}
	}
	return c, nil
}

// knownHost reports whether an entity's address is absent, the default, an IP address, or a name in
// the hosts file. Kafka also asks DNS, on which tests must not depend.
func knownHost(host string) bool {
	if host == "" || host == election.QuotaDefault || host == "localhost" {
		return true
	}
	offline := func(context.Context, string, string) (net.Conn, error) { return nil, errors.ErrUnsupported }
	_, err := (&net.Resolver{PreferGo: true, Dial: offline}).LookupHost(context.Background(), strings.Trim(host, "[]"))
	return err == nil
}

// quotaLimits are the limits that quotas can have.
var quotaLimits = map[string]struct{ ofAddress, whole bool }{
	"producer_byte_rate":       {whole: true},
	"consumer_byte_rate":       {whole: true},
	"request_percentage":       {},
	"controller_mutation_rate": {},
	"connection_creation_rate": {ofAddress: true, whole: true},
}

func checkQuota(key string, v float64, ofAddress bool) error {
	limit, known := quotaLimits[key]
	switch {
	case !known || limit.ofAddress != ofAddress:
		return invalid("Invalid configuration key %s", key)
	case v <= 0:
		return invalid("Quota %s must be greater than 0", key)
	case limit.whole && v != math.Trunc(v):
		return invalid("%s cannot be a fractional value.", key)
	}
	return nil
}
