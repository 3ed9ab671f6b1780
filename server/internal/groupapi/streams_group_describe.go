package groupapi

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// StreamsGroupDescribe serves StreamsGroupDescribe (89), versions 0-1. It shows streams groups: their
// topologies, and their members with current and target tasks (KIP-1071). v1 also shows the assignor.
func StreamsGroupDescribe(r *broker.Request, q *kmsg.StreamsGroupDescribeRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.StreamsGroupDescribeResponse)
	for _, id := range q.Groups {
		g, err := describeModern(r, "streams", "streams.version", id, (*groups.Shard).StreamsGroupDescribe)
		if err != nil {
			g = kmsg.NewStreamsGroupDescribeResponseGroup()
			g.Group, g.ErrorCode = id, broker.ErrorCode(err)
		}
		if q.IncludeAuthorizedOperations && g.ErrorCode == 0 {
			g.AuthorizedOperations = broker.GroupOperations
		}
		if q.IncludeTopologyDescription && g.ErrorCode == 0 {
			g.TopologyDescriptionStatus = 1 // There is none: see StreamsGroupTopologyDescriptionUpdate.
		}
		resp.Groups = append(resp.Groups, g)
	}
	return resp, broker.Ended(r.Ctx)
}

// StreamsGroupTopologyDescriptionUpdate serves StreamsGroupTopologyDescriptionUpdate (93), version 0
// (KIP-1331). Like a Kafka broker without a plugin that stores descriptions, it refuses them.
func StreamsGroupTopologyDescriptionUpdate(_ *broker.Request, q *kmsg.StreamsGroupTopologyDescriptionUpdateRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.StreamsGroupTopologyDescriptionUpdateResponse)
	message := "The broker has no streams group topology description plugin configured."
	resp.ErrorCode, resp.ErrorMessage = kerr.UnsupportedVersion.Code, &message
	return resp, nil
}
