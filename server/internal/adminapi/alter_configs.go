package adminapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/broker"
)

// AlterConfigs serves AlterConfigs (33), versions 0-2, which differ only in their encoding. The
// given configs replace all that the resource has. It cannot alter loggers.
func AlterConfigs(r *broker.Request, q *kmsg.AlterConfigsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.AlterConfigsResponse)
	alterations := make([]alteration, 0, len(q.Resources))
	for _, resource := range q.Resources {
		alt := alteration{kind: configs.Scope(resource.ResourceType), name: resource.ResourceName}
		for _, c := range resource.Configs {
			alt.changes = append(alt.changes, election.ConfigChange{Name: c.Name, Op: election.OpSet, Value: c.Value})
		}
		alterations = append(alterations, alt)
	}
	errs := alter(r, alterations, &election.AlterConfigs{Replace: true, ValidateOnly: q.ValidateOnly})
	for i, resource := range q.Resources {
		answer := kmsg.AlterConfigsResponseResource{ResourceType: resource.ResourceType, ResourceName: resource.ResourceName}
		answer.ErrorCode, answer.ErrorMessage = apiError(errs[i])
		resp.Resources = append(resp.Resources, answer)
	}
	return resp, nil
}
