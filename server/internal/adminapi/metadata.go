package adminapi

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/broker"
)

// noUUID is Kafka's Uuid.ZERO_UUID.
var noUUID = log.TopicID{}

// Metadata serves Metadata (3), versions 0-13.
//
// An empty list means all topics in v0; v4 says whether unknown topics may be created; v8 to v10
// can ask for the operations that are authorized; v10 has topic ids, and v12 may ask by them.
// Unlike Kafka's, a broker that names itself as leader does lead.
func Metadata(r *broker.Request, q *kmsg.MetadataRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.MetadataResponse)
	if err := checkMetadata(q); err != nil {
		return refuseMetadata(resp, q, err), nil
	}
	m := r.Broker.Image()
	resp.ClusterID = &r.Broker.Config.ClusterID
	for _, id := range slices.Sorted(maps.Keys(m.Brokers)) {
		b := m.Brokers[id]
		if b.Fenced {
			continue
		}
		n := kmsg.MetadataResponseBroker{NodeID: b.ID, Rack: broker.Rack(b)}
		n.Host, n.Port = r.Endpoint(b)
		resp.Brokers = append(resp.Brokers, n)
	}
	if n := len(resp.Brokers); n > 0 {
		// Not the active controller: any broker forwards (KRaftMetadataCache).
		resp.ControllerID = resp.Brokers[rand.IntN(n)].NodeID
	}
	metadataTopics(r.Broker, m, resp, q)
	if q.IncludeClusterAuthorizedOperations {
		resp.AuthorizedOperations = broker.ClusterOperations
	}
	for i := range resp.Topics {
		if q.IncludeTopicAuthorizedOperations {
			resp.Topics[i].AuthorizedOperations = broker.TopicOperations
		}
	}
	return resp, nil
}

func checkMetadata(q *kmsg.MetadataRequest) error {
	for i := range q.Topics {
		t := &q.Topics[i]
		switch {
		case q.Version < 12 && (t.Topic == nil || t.TopicID != noUUID):
			return kerr.InvalidRequest
		case t.Topic == nil && t.TopicID == noUUID:
			return kerr.UnknownServerError // Kafka's handler fails on it
		}
	}
	return nil
}

// refuseMetadata answers all topics with one error (MetadataRequest.getErrorResponse).
func refuseMetadata(resp *kmsg.MetadataResponse, q *kmsg.MetadataRequest, err error) kmsg.Response {
	for i := range q.Topics {
		t := metadataTopic(cmp.Or(q.Topics[i].Topic, new("")), q.Topics[i].TopicID, err)
		t.IsInternal = false
		resp.Topics = append(resp.Topics, t)
	}
	return resp
}

func metadataTopic(name *string, id log.TopicID, err error) kmsg.MetadataResponseTopic {
	t := kmsg.NewMetadataResponseTopic()
	t.Topic, t.TopicID, t.ErrorCode = name, id, broker.ErrorCode(err)
	t.IsInternal = name != nil && broker.InternalTopic(*name)
	t.Partitions = []kmsg.MetadataResponseTopicPartition{}
	return t
}

// metadataTopics answers the topics of the request. If it names one by id, names are ignored.
func metadataTopics(b *broker.Broker, m *election.Image, resp *kmsg.MetadataResponse, q *kmsg.MetadataRequest) {
	if q.Topics == nil || q.Version == 0 && len(q.Topics) == 0 {
		for t := range m.Topics.All() {
			resp.Topics = append(resp.Topics, describeMetadata(m, t, q.Version))
		}
		return
	}
	byID := slices.ContainsFunc(q.Topics, func(t kmsg.MetadataRequestTopic) bool { return t.TopicID != noUUID })
	seen := make(map[string]bool, len(q.Topics))
	seenID := map[log.TopicID]bool{}
	var unknown []string
	for i := range q.Topics {
		t := &q.Topics[i]
		switch id := log.TopicID(t.TopicID); {
		case byID && (id == noUUID || seenID[id]):
		case byID && m.Topics.ByID(id) == nil:
			seenID[id] = true
			resp.Topics = append(resp.Topics, metadataTopic(nil, id, kerr.UnknownTopicID))
		case byID:
			seenID[id] = true
			resp.Topics = append(resp.Topics, describeMetadata(m, m.Topics.ByID(id), q.Version))
		case seen[*t.Topic]:
		case m.Topics.Get(*t.Topic) != nil:
			seen[*t.Topic] = true
			resp.Topics = append(resp.Topics, describeMetadata(m, m.Topics.Get(*t.Topic), q.Version))
		default:
			seen[*t.Topic] = true
			unknown = append(unknown, *t.Topic)
		}
	}
	unknownTopics(b, m, resp, q, unknown)
}

// unknownTopics answers topics that do not exist, and creates them if client and broker allow
// it.
func unknownTopics(b *broker.Broker, m *election.Image, resp *kmsg.MetadataResponse, q *kmsg.MetadataRequest, names []string) {
	if len(names) == 0 {
		return
	}
	var create []string
	for _, name := range names {
		err := election.ValidateTopicName(name)
		if err == nil {
			create = append(create, name)
			err = kerr.UnknownTopicOrPartition
		}
		resp.Topics = append(resp.Topics, metadataTopic(&name, noUUID, err))
	}
	// Before v4 the client cannot forbid it.
	if (q.Version < 4 || q.AllowAutoTopicCreation) && b.Values(m).Bool("auto.create.topics.enable") {
		b.AutoCreate(create)
	}
}

func describeMetadata(m *election.Image, t *election.Topic, version int16) kmsg.MetadataResponseTopic {
	out := metadataTopic(&t.Name, t.ID, nil)
	out.Partitions = make([]kmsg.MetadataResponseTopicPartition, len(t.Partitions))
	for n, p := range t.Partitions {
		out.Partitions[n] = describeMetadataPartition(m, int32(n), p, version)
	}
	return out
}

// describeMetadataPartition describes a partition (KRaftMetadataCache.getPartitionMetadata). v0
// hides fenced brokers, and returns an error instead.
func describeMetadataPartition(m *election.Image, n int32, p *election.Partition, version int16) kmsg.MetadataResponseTopicPartition {
	out := kmsg.NewMetadataResponseTopicPartition()
	out.Partition, out.Leader, out.LeaderEpoch = n, p.Leader, p.LeaderEpoch
	out.Replicas, out.ISR = notNil(p.Replicas), notNil(p.ISR)
	out.OfflineReplicas = replicasBy(m, p.Replicas, false)
	if version == 0 {
		out.Replicas, out.ISR = replicasBy(m, p.Replicas, true), replicasBy(m, p.ISR, true)
	}
	leader := m.Brokers[p.Leader]
	switch {
	case leader != nil && leader.Fenced && version >= 6:
		out.ErrorCode, out.Leader = kerr.ListenerNotFound.Code, -1
	case leader == nil || leader.Fenced:
		out.ErrorCode, out.Leader = kerr.LeaderNotAvailable.Code, -1
	case len(out.Replicas) < len(p.Replicas), len(out.ISR) < len(p.ISR):
		out.ErrorCode = kerr.ReplicaNotAvailable.Code
	}
	return out
}

// replicasBy returns the replicas on brokers that are available, or on those that are not.
func replicasBy(m *election.Image, ids []int32, available bool) []int32 {
	out := []int32{}
	for _, id := range ids {
		if b := m.Brokers[id]; (b != nil && !b.Fenced) == available {
			out = append(out, id)
		}
	}
	return out
}
