package adminapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/broker"
)

// IncrementalAlterConfigs serves IncrementalAlterConfigs (44), versions 0-1, which differ only
// in their encoding. A broker alters its own configs, and any broker those of all brokers
// (resource name ""). Each resource is altered completely or not at all.
func IncrementalAlterConfigs(r *broker.Request, q *kmsg.IncrementalAlterConfigsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.IncrementalAlterConfigsResponse)
	alterations := make([]alteration, 0, len(q.Resources))
	for _, resource := range q.Resources {
		alt := alteration{kind: configs.Scope(resource.ResourceType), name: resource.ResourceName}
		for _, c := range resource.Configs {
			alt.changes = append(alt.changes, election.ConfigChange{Name: c.Name, Op: election.ConfigOp(c.Op), Value: c.Value})
		}
		alterations = append(alterations, alt)
	}
	errs := alter(r, alterations, &election.AlterConfigs{ValidateOnly: q.ValidateOnly})
	for i, resource := range q.Resources {
		answer := kmsg.NewIncrementalAlterConfigsResponseResource()
		answer.ResourceType, answer.ResourceName = resource.ResourceType, resource.ResourceName
		answer.ErrorCode, answer.ErrorMessage = apiError(errs[i])
		resp.Resources = append(resp.Resources, answer)
	}
	return resp, nil
}
