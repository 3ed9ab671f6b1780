package groupapi

import (
	"context"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/clientlog"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// StreamsGroupHeartbeat serves StreamsGroupHeartbeat (88), versions 0-1. With it a Kafka Streams
// client joins and leaves its group, reports its tasks and gets new ones (KIP-1071). v1 reports
// missing client tags.
//
// The broker also creates the application's internal topics. The client gets its tasks with the next
// heartbeat.
func StreamsGroupHeartbeat(r *broker.Request, q *kmsg.StreamsGroupHeartbeatRequest) (kmsg.Response, error) {
	resp, err := streamsHeartbeat(r, q)
	if err != nil {
		resp = q.ResponseKind().(*kmsg.StreamsGroupHeartbeatResponse)
		resp.ErrorCode, resp.ErrorMessage = broker.ErrorCode(err), broker.ErrorMessage(err)
		resp.Status = []kmsg.StreamsGroupHeartbeatResponseStatus{} // Not null.
	}
	return resp, broker.Ended(r.Ctx)
}

func streamsHeartbeat(r *broker.Request, q *kmsg.StreamsGroupHeartbeatRequest) (*kmsg.StreamsGroupHeartbeatResponse, error) {
	b := r.Broker
	if !serves(b, "streams", "streams.version") {
		return nil, kerr.UnsupportedVersion
	}
	if err := checkStreamsTopics(q); err != nil {
		return nil, err
	}
	if err := groups.CheckStreamsHeartbeat(q); err != nil {
		return nil, err
	}
	var missing []election.NewTopic
	resp, err := coordinator.Write(r.Ctx, b.Groups, b.GroupPartition(q.Group),
		func(s *groups.Shard) (resp *kmsg.StreamsGroupHeartbeatResponse, o coordinator.Outcome, err error) {
			resp, missing, o, err = s.StreamsGroupHeartbeat(r.Client(), q)
			return resp, o, err
		})
	if err != nil || len(missing) == 0 {
		return resp, err
	}
	problem := createStreamsTopics(r, missing)
	for i := range resp.Status {
		if s := &resp.Status[i]; s.StatusCode == groups.MissingInternalTopics {
			s.StatusDetail += problem
		}
	}
	return resp, nil
}

// createStreamsTopics creates an application's topics if the client may create them all. It returns
// what is wrong, if anything is.
func createStreamsTopics(r *broker.Request, missing []election.NewTopic) (problem string) {
	var denied, failed []string
	for _, t := range missing {
		if !r.May(kmsg.ACLOperationCreate, kmsg.ACLResourceTypeCluster, election.ClusterResource) &&
			!r.May(kmsg.ACLOperationCreate, kmsg.ACLResourceTypeTopic, t.Name) {
			clientlog.WarnOfDenial(r, kmsg.ACLOperationCreate, kmsg.ACLResourceTypeTopic, t.Name)
			denied = append(denied, t.Name)
		}
	}
	if len(denied) > 0 {
		return "; Unauthorized to CREATE on topics " + strings.Join(denied, ", ") + "."
	}
	ctx, cancel := context.WithTimeout(r.Ctx, broker.CreateWithin)
	defer cancel()
	for _, f := range r.Broker.CreateMissing(ctx, missing...) {
		failed = append(failed, fmt.Sprintf("%s (%v)", f.Name, f.Err))
	}
	if len(failed) > 0 {
		return "; Creation failed: " + strings.Join(failed, ", ") + "."
	}
	return ""
}

// checkStreamsTopics refuses topologies with topics that an application cannot have.
func checkStreamsTopics(q *kmsg.StreamsGroupHeartbeatRequest) error {
	if q.Topology == nil {
		return nil
	}
	var internal, invalid []string
	for _, topic := range groups.StreamsTopics(q.Topology) {
		if broker.InternalTopic(topic) {
			internal = append(internal, topic)
		}
		if election.ValidateTopicName(topic) != nil {
			invalid = append(invalid, topic)
		}
	}
	switch {
	case len(internal) > 0:
		return broker.Refuse(groups.ErrInvalidTopology,
			"Use of Kafka internal topics "+strings.Join(internal, ",")+" in a Kafka Streams topology is prohibited.")
	case len(invalid) > 0:
		return broker.Refuse(groups.ErrInvalidTopology, "Topic names "+strings.Join(invalid, ",")+" are not valid topic names.")
	}
	return nil
}
