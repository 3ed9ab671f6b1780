package adminapi

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// errControllerNotRegistered is missing in kerr.
var errControllerNotRegistered = &kerr.Error{Message: "CONTROLLER_ID_NOT_REGISTERED", Code: 136}

// UnregisterController serves UnregisterController (94), version 0. A controller that runs would
// register again at once, so there is nothing to do.
func UnregisterController(r *broker.Request, q *kmsg.UnregisterControllerRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.UnregisterControllerResponse)
	resp.ErrorCode, resp.ErrorMessage = apiError(unregisterControllerError(r, q.ControllerID))
	return resp, nil
}

func unregisterControllerError(r *broker.Request, id int32) error {
	quorum, err := r.Broker.Controller.Quorum(r.Ctx)
	switch {
	case err != nil:
		return err
	case id == quorum.Leader:
		return invalid("Controller cannot unregister itself while it is active.")
	case !slices.ContainsFunc(quorum.Voters, func(v election.QuorumReplica) bool { return v.ID == id }):
		return broker.Refuse(errControllerNotRegistered, fmt.Sprintf("Controller ID %d is not currently registered.", id))
	}
	return nil
}
