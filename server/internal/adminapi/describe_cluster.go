package adminapi

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
)

// The types of endpoints (EndpointType).
const (
	endpointBroker     = 1
	endpointController = 2
)

// DescribeCluster serves DescribeCluster (60), versions 0-2. v1 asks for brokers or controllers,
// of which a broker's listener serves only brokers; v2 can ask for fenced brokers too.
func DescribeCluster(r *broker.Request, q *kmsg.DescribeClusterRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DescribeClusterResponse)
	resp.Brokers = []kmsg.DescribeClusterResponseBroker{}
	if q.Version >= 1 && q.EndpointType != endpointBroker {
		err, message := kerr.UnsupportedEndpointType, fmt.Sprintf("Unsupported endpoint type %d", q.EndpointType)
		if q.EndpointType == endpointController {
			err, message = kerr.MismatchedEndpointType, "The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type CONTROLLER"
		}
		resp.ErrorCode, resp.ErrorMessage = err.Code, &message
		return resp, nil
	}
	m := r.Broker.Image()
	resp.ClusterID = r.Broker.Config.ClusterID
	var alive []int32
	for _, id := range slices.Sorted(maps.Keys(m.Brokers)) {
		b := m.Brokers[id]
		if b.Fenced && (q.Version < 2 || !q.IncludeFencedBrokers) {
			continue
		}
		n := kmsg.DescribeClusterResponseBroker{NodeID: b.ID, Rack: broker.Rack(b), IsFenced: b.Fenced}
		n.Host, n.Port = r.Endpoint(b)
		resp.Brokers = append(resp.Brokers, n)
		if !b.Fenced {
			alive = append(alive, id)
		}
	}
	if len(alive) > 0 {
		resp.ControllerID = alive[rand.IntN(len(alive))]
	}
	if q.IncludeClusterAuthorizedOperations {
		resp.ClusterAuthorizedOperations = broker.ClusterOperations
	}
	return resp, nil
}
