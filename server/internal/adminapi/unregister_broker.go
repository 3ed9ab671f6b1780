package adminapi

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// UnregisterBroker serves UnregisterBroker (64), version 0. The controller forgets a broker,
// which should not come back: one that is alive registers again.
func UnregisterBroker(r *broker.Request, q *kmsg.UnregisterBrokerRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.UnregisterBrokerResponse)
	_, err := r.Broker.Controller.Do(r.Ctx, &election.UnregisterBroker{Broker: q.BrokerID})
	if err == nil {
		r.Broker.Settle(r.Ctx, nil)
	}
	resp.ErrorCode, resp.ErrorMessage = apiError(err)
	return resp, nil
}
