package acls_test

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/internal/testkit/requests"
)

// stage is a broker with ACLs and the topics secret-topic and public-topic, in virtual time.
type stage struct {
	*minikafka.Cluster
	t        *testing.T
	admin    *rawclient.Conn // may do everything
	secretID [16]byte
}

func newStage(t *testing.T) *stage {
	s := &stage{t: t, Cluster: minikafka.Start(t,
		minikafka.Brokers(1), minikafka.InMemory(), minikafka.Topic("secret-topic", 1), minikafka.Topic("public-topic", 1),
		minikafka.User("admin", "pw"), minikafka.User("alice", "pw"), minikafka.User("stranger", "pw"),
		minikafka.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		minikafka.Config("super.users", "User:admin"), minikafka.Config("offsets.topic.num.partitions", "1"),
		minikafka.Config("transaction.state.log.num.partitions", "1"), minikafka.Config("share.coordinator.state.topic.num.partitions", "1"),
	)}
	s.admin = s.login("admin")
	q := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: new("secret-topic")}}}
	s.secretID = ask[*kmsg.MetadataResponse](s, s.admin, q).Topics[0].TopicID
	s.Coordinator("any")
	s.TransactionCoordinator("any")
	return s
}

func (s *stage) login(user string) *rawclient.Conn {
	nc, err := s.DialContext(s.t.Context(), "tcp", s.Broker(0).Addr())
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = nc.Close() })
	conn := rawclient.New(nc, user)
	must[kmsg.Response](s, conn, &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "PLAIN"})
	must[kmsg.Response](s, conn, &kmsg.SASLAuthenticateRequest{Version: 1, SASLAuthBytes: []byte("\x00" + user + "\x00pw")})
	return conn
}

func ask[A kmsg.Response](s *stage, conn *rawclient.Conn, q kmsg.Request) A {
	s.t.Helper()
	answer, err := conn.Request(q)
	if err != nil {
		s.t.Fatalf("%s v%d: %v", kmsg.NameForKey(q.Key()), q.GetVersion(), err)
	}
	return answer.(A)
}

// must is ask for a request that succeeds.
func must[A kmsg.Response](s *stage, conn *rawclient.Conn, q kmsg.Request) A {
	s.t.Helper()
	answer := ask[A](s, conn, q)
	whole, entries, err := requests.Codes(answer)
	if err != nil || slices.ContainsFunc(append(whole, entries...), func(code int16) bool { return code != 0 }) {
		s.t.Fatalf("%s: %+v, %v", kmsg.NameForKey(q.Key()), answer, err)
	}
	synctest.Wait()
	return answer
}

// allow gives alice a right to all names with a prefix.
func (s *stage) allow(op kmsg.ACLOperation, kind kmsg.ACLResourceType, prefix string) {
	must[kmsg.Response](s, s.admin, &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{{
		ResourceType: kind, ResourceName: prefix, ResourcePatternType: kmsg.ACLResourcePatternTypePrefixed,
		Principal: "User:alice", Host: "*", Operation: op, PermissionType: kmsg.ACLPermissionTypeAllow,
	}}})
}

// forbid takes a right that allow has given.
func (s *stage) forbid(op kmsg.ACLOperation, kind kmsg.ACLResourceType, prefix string) {
	must[kmsg.Response](s, s.admin, &kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{{
		ResourceType: kind, ResourceName: &prefix, ResourcePatternType: kmsg.ACLResourcePatternTypePrefixed,
		Operation: op, PermissionType: kmsg.ACLPermissionTypeAllow,
	}}})
}

// fill makes a group of each kind and an open transaction, whose names have a prefix. All use secret-topic.
func (s *stage) fill(prefix string) {
	const topic = "secret-topic"
	s.Produce(topic, 0, minikafka.Values("secret-value")...)
	do := func(q kmsg.Request) { must[kmsg.Response](s, s.admin, q) }
	for _, kind := range []string{"-classic", "-consumer", "-streams"} {
		do(&kmsg.OffsetCommitRequest{Version: 8, Group: prefix + kind, Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{
			Topic: topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1, Metadata: new("secret-metadata")}},
		}}})
	}
	do(&kmsg.ConsumerGroupHeartbeatRequest{
		Version: 1, Group: prefix + "-consumer", MemberID: "m", RebalanceTimeoutMillis: 1000,
		SubscribedTopicNames: []string{topic}, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	})
	do(&kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: prefix + "-share", MemberID: "m", SubscribedTopicNames: []string{topic}})
	do(&kmsg.StreamsGroupHeartbeatRequest{
		Group: prefix + "-streams", MemberID: "m", ProcessID: new("p"), RebalanceTimeoutMillis: 1000,
		ActiveTasks: []kmsg.TaskIDs{}, StandbyTasks: []kmsg.TaskIDs{}, WarmupTasks: []kmsg.TaskIDs{},
		Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{
			SubtopologyID: "0", SourceTopics: []string{topic},
		}}},
	})
	id, group := prefix+"-txn", prefix+"-classic"
	p := must[*kmsg.InitProducerIDResponse](s, s.admin, &kmsg.InitProducerIDRequest{TransactionalID: &id, TransactionTimeoutMillis: 60_000})
	do(&kmsg.AddPartitionsToTxnRequest{
		TransactionalID: id, ProducerID: p.ProducerID, Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{0}}},
	})
	do(&kmsg.AddOffsetsToTxnRequest{TransactionalID: id, ProducerID: p.ProducerID, Group: group})
	do(&kmsg.TxnOffsetCommitRequest{TransactionalID: id, ProducerID: p.ProducerID, Group: group, Topics: []kmsg.TxnOffsetCommitRequestTopic{{
		Topic: topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 2}},
	}}})
}
