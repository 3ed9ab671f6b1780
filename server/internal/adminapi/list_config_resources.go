package adminapi

import (
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/broker"
)

// ListConfigResources serves ListConfigResources (74), versions 0-1. It lists the resources
// that have or may have configs; v0 only client metrics subscriptions. Groups and subscriptions
// are listed if they have configs.
func ListConfigResources(r *broker.Request, q *kmsg.ListConfigResourcesRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.ListConfigResourcesResponse)
	wanted := q.ResourceTypes // none means all
	if q.Version == 0 {
		wanted = []int8{int8(configs.ClientMetrics)}
	}
	if slices.ContainsFunc(wanted, func(t int8) bool { return !slices.Contains(configuredTypes, configs.Scope(t)) }) {
		resp.ErrorCode = kerr.UnsupportedVersion.Code
		return resp, nil
	}
	for _, scope := range configuredTypes {
		if len(wanted) > 0 && !slices.Contains(wanted, int8(scope)) {
			continue
		}
		for _, name := range resourceNames(r.Broker.Image(), scope) {
			a := kmsg.ListConfigResourcesResponseConfigResource{Name: name, Type: int8(scope)}
			resp.ConfigResources = append(resp.ConfigResources, a)
		}
	}
	return resp, nil
}

// resourceNames returns the sorted names of the resources of a type.
func resourceNames(image *election.Image, s configs.Scope) []string {
	var names []string
	switch s {
	case configs.Topic:
		names = image.Topics.Names()
	case configs.Broker, configs.BrokerLogger:
		for id, b := range image.Brokers {
			if !b.Fenced {
				names = append(names, strconv.Itoa(int(id)))
			}
		}
	case configs.ClientMetrics, configs.Group:
		for r := range image.NamedConfigs {
			if r.Kind == int8(s) {
				names = append(names, r.Name)
			}
		}
	}
	slices.Sort(names)
	return names
}
