package adminapi

import (
	"encoding/base64"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// The types of a coordinator key (FindCoordinatorRequest.CoordinatorType).
const (
	groupKey int8 = iota
	transactionKey
	shareKey
)

// FindCoordinator serves FindCoordinator (10), versions 0-6. It returns the broker that
// coordinates a group, a transactional id, or from v6 on a share-partition. v4 has several keys.
//
// It creates a missing internal topic, and waits for it shortly, where Kafka answers
// COORDINATOR_NOT_AVAILABLE at once and clients back off. It does not wait until the coordinator
// has loaded.
func FindCoordinator(r *broker.Request, q *kmsg.FindCoordinatorRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.FindCoordinatorResponse)
	if q.Version < 4 {
		node, err := findCoordinator(r, q, q.CoordinatorKey)
		resp.NodeID = node.ID
		resp.Host, resp.Port = r.Endpoint(node)
		resp.ErrorCode, resp.ErrorMessage = broker.ErrorCode(err), coordinatorMessage(err)
		return resp, nil
	}
	unknown := q.CoordinatorType < groupKey || q.CoordinatorType > shareKey
	for _, key := range q.CoordinatorKeys {
		node, err := findCoordinator(r, q, key)
		c := kmsg.FindCoordinatorResponseCoordinator{Key: key, NodeID: node.ID}
		c.Host, c.Port = r.Endpoint(node)
		c.ErrorCode, c.ErrorMessage = broker.ErrorCode(err), new(string)
		if unknown { // refused as a whole
			c.ErrorMessage = coordinatorMessage(err)
		}
		resp.Coordinators = append(resp.Coordinators, c)
	}
	return resp, nil
}

// coordinatorMessage is the message of Kafka's Errors for the code.
func coordinatorMessage(err error) *string {
	s := "NONE"
	switch broker.ErrorCode(err) {
	case 0:
	case kerr.CoordinatorNotAvailable.Code:
		s = "The coordinator is not available."
	default:
		s = "This most likely occurs because of a request being malformed by the client library or the message was sent to an incompatible broker. See the broker logs for more details."
	}
	return &s
}

// findCoordinator returns the coordinator of one key (KafkaApis.getCoordinator).
func findCoordinator(r *broker.Request, q *kmsg.FindCoordinatorRequest, key string) (*election.Broker, error) {
	nobody, topic := &election.Broker{ID: -1}, broker.ConsumerOffsets
	switch q.CoordinatorType {
	case groupKey:
	case transactionKey:
		topic = broker.TransactionState
	case shareKey:
		if q.Version < 6 || !isSharePartition(key) {
			return nobody, kerr.InvalidRequest
		}
		topic = broker.ShareGroupState
	default:
		return nobody, kerr.InvalidRequest
	}
	m := r.Broker.AwaitTopic(r.Ctx, topic)
	t := m.Topics.Get(topic)
	if t == nil {
		return nobody, kerr.CoordinatorNotAvailable
	}
	p := t.Partitions[broker.CoordinatorPartition(key, int32(len(t.Partitions)))]
	leader := m.Brokers[p.Leader]
	if leader == nil || leader.Fenced {
		return nobody, kerr.CoordinatorNotAvailable
	}
	return leader, nil
}

// isSharePartition reports whether a key is group:topic-id:partition
// (SharePartitionKey.validate).
func isSharePartition(key string) bool {
	parts := strings.Split(key, ":")
	if len(parts) != 3 || strings.TrimSpace(parts[0]) == "" {
		return false
	}
	id, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil || len(id) != 16 {
		return false
	}
	_, err = strconv.ParseInt(parts[2], 10, 32)
	return err == nil
}
