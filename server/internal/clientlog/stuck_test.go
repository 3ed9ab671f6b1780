package clientlog_test

import (
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// withRefusals lets the stage's log get the refusals too.
func withRefusals(o *minikafka.Options) { o.Refusals = nil }

// join is a request of a new member of the group readers. Its version needs no second request.
func join(assignor string) *kmsg.JoinGroupRequest {
	return &kmsg.JoinGroupRequest{
		Version: 3, Group: "readers", SessionTimeoutMillis: 45_000, RebalanceTimeoutMillis: 300_000, ProtocolType: "consumer",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: assignor}},
	}
}

// heartbeat is the first request of a member of the group readers, with the consumer protocol.
func heartbeat(member string, edits ...func(*kmsg.ConsumerGroupHeartbeatRequest)) *kmsg.ConsumerGroupHeartbeatRequest {
	q := &kmsg.ConsumerGroupHeartbeatRequest{
		Version: 1, Group: "readers", MemberID: member, RebalanceTimeoutMillis: 300_000,
		SubscribedTopicNames: []string{"orders"}, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	}
	for _, edit := range edits {
		edit(q)
	}
	return q
}

func commit(partition int32, metadata string) *kmsg.OffsetCommitRequest {
	return &kmsg.OffsetCommitRequest{Version: 8, Group: "readers", Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{
		Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: partition, Metadata: &metadata}},
	}}}
}

func TestMistakeGetsOneWarningAtOnce(t *testing.T) {
	type beat = kmsg.ConsumerGroupHeartbeatRequest
	static := func(q *beat) { q.InstanceID = new("one") }
	staticJoin := join("range")
	staticJoin.Version, staticJoin.InstanceID = 5, new("one")
	for name, test := range map[string]struct {
		option       minikafka.Option
		first, wrong kmsg.Request
		want         string // "" means no warning
	}{
		"needless SASL":    {wrong: &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "PLAIN"}, want: "turn off SASL"},
		"another assignor": {first: join("range"), wrong: join("sticky"), want: "group=readers protocolType=consumer assignors=sticky"},
		"no group id":      {wrong: &kmsg.JoinGroupRequest{}, want: "set group.id"},
		"a full group":     {option: minikafka.Config("group.consumer.max.size", "1"), first: heartbeat("a"), wrong: heartbeat("b"), want: "group is full"},
		"a fenced instance": {
			first: staticJoin, wrong: &kmsg.HeartbeatRequest{Version: 3, Group: "readers", MemberID: "old", InstanceID: new("one")}, want: "has been replaced",
		},
		"a taken instance":    {first: heartbeat("a", static), wrong: heartbeat("b", static), want: "owned by a member"},
		"an unknown assignor": {wrong: heartbeat("a", func(q *beat) { q.ServerAssignor = new("sticky") }), want: "Supported assignors"},
		"a wrong pattern":     {wrong: heartbeat("a", func(q *beat) { q.SubscribedTopicRegex = new("(") }), want: "RE2"},
		"a protocol that is off": {
			option: minikafka.Config("group.coordinator.rebalance.protocols", "classic"), wrong: heartbeat("a"), want: "group.protocol=classic",
		},
		"another type": {
			first: heartbeat("a"), wrong: &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: "readers", MemberID: "b", SubscribedTopicNames: []string{"orders"}},
			want: "another type",
		},
		"an invalid heartbeat": {wrong: heartbeat(""), want: "MemberId can't be empty"},
		"large metadata":       {wrong: commit(0, strings.Repeat("x", 4097)), want: "offset.metadata.max.bytes"},
		"an internal topic":    {wrong: produce("__consumer_offsets", 1, rawclient.NewBatch("a book")), want: "internal topic"},

		"a member of a deleted group": {wrong: heartbeat("a", func(q *beat) { q.MemberEpoch = 3 })},
		"a member that was removed":   {first: join("range"), wrong: &kmsg.HeartbeatRequest{Group: "readers", MemberID: "old"}},
	} {
		t.Run(name, func(t *testing.T) {
			options := []minikafka.Option{withRefusals}
			if test.option != nil {
				options = append(options, test.option)
			}
			onStage(t, slog.LevelWarn, func(s *stage) {
				s.Coordinator("readers")
				if test.first != nil {
					s.ask(test.first)
				}
				s.want("")
				s.ask(test.wrong, test.wrong)
				if test.want == "" {
					s.want("")
				} else {
					s.want("", test.want)
				}
			}, options...)
		})
	}
}

// repeat sends a request now, and after each second of some time.
func (s *stage) repeat(q kmsg.Request, seconds int) {
	s.ask(q)
	for range seconds {
		time.Sleep(time.Second)
		s.ask(q)
	}
}

// safeTopic has its leader on broker 0, and needs both of its replicas.
var safeTopic = []minikafka.Option{
	minikafka.Brokers(3), minikafka.Topic("safe", 1, minikafka.Replicas(0, 0, 1), minikafka.TopicConfig("min.insync.replicas", "2")),
}

func TestErrorThatLastsGetsOneWarning(t *testing.T) {
	book := rawclient.NewBatch("a book")
	toSeventh, fromSeventh, beyondEnd := produce("orders", 1, book), fetch("orders"), fetch("orders")
	toSeventh.Topics[0].Partitions[0].Partition = 7
	fromSeventh.Topics[0].Partitions[0].Partition = 7
	beyondEnd.Topics[0].Partitions[0].FetchOffset = 9
	crash := func(ids ...int32) func(*stage) {
		return func(s *stage) {
			for _, id := range ids {
				s.Broker(id).Crash()
			}
		}
	}
	for name, test := range map[string]struct {
		options []minikafka.Option
		prepare func(*stage)
		wrong   kmsg.Request
		want    string
	}{
		"too few replicas": {options: safeTopic, prepare: crash(1), wrong: produce("safe", -1, book), want: `topic=safe partition=0 replicas="[0 1]" isr=[0]`},
		"no leader": {
			options: []minikafka.Option{minikafka.Brokers(3), minikafka.Topic("lone", 1, minikafka.Replicas(0, 1))},
			prepare: crash(1), wrong: metadata("lone"), want: "without a leader",
		},
		"no coordinator": {
			options: []minikafka.Option{minikafka.Brokers(3), minikafka.Config("offsets.topic.replication.factor", "1")},
			prepare: func(s *stage) { s.MoveCoordinator("readers", 1); s.Broker(1).Crash() },
			wrong:   &kmsg.FindCoordinatorRequest{Version: 4, CoordinatorKeys: []string{"readers"}}, want: "COORDINATOR_NOT_AVAILABLE group=readers",
		},
		"no internal topic": {
			options: []minikafka.Option{minikafka.Config("transaction.state.log.replication.factor", "3")},
			wrong:   &kmsg.FindCoordinatorRequest{Version: 4, CoordinatorType: 1, CoordinatorKeys: []string{"writer"}}, want: "cannot be created",
		},
		"a write to no partition":  {wrong: toSeventh, want: "topic=orders partition=7 partitions=1"},
		"a read from no partition": {wrong: fromSeventh, want: "topic=orders partition=7 partitions=1"},
		"a commit of no partition": {wrong: commit(1, ""), want: "topic=orders partition=1 partitions=1"},
		"an offset beyond the end": {wrong: beyondEnd, want: "auto.offset.reset"},
		"a commit from outside":    {prepare: func(s *stage) { s.Coordinator("readers"); s.ask(heartbeat("a")) }, wrong: commit(0, ""), want: "group has members"},
		"offsets in a transaction": {
			prepare: commitInTransaction, want: "open transaction",
			wrong: &kmsg.OffsetFetchRequest{Version: 8, RequireStable: true, Groups: []kmsg.OffsetFetchRequestGroup{{
				Group: "readers", Topics: []kmsg.OffsetFetchRequestGroupTopic{{Topic: "orders", Partitions: []int32{0}}},
			}}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, slog.LevelWarn, func(s *stage) {
				if test.prepare != nil {
					test.prepare(s)
				}
				s.repeat(test.wrong, 4)
				s.want("clientID")
				time.Sleep(time.Second)
				s.ask(test.wrong)
				s.want("clientID", test.want)
				s.repeat(test.wrong, 20)
				s.want("clientID")
			}, test.options...)
		})
	}
}

func TestEachOfManyClientsGetsItsWarning(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		const clients = 60
		beyondEnd := fetch("orders")
		beyondEnd.Topics[0].Partitions[0].FetchOffset = 9
		for id := range clients {
			conn := s.dial(strconv.Itoa(id))
			for range 3 {
				_, _ = conn.Request(beyondEnd)
				time.Sleep(3 * time.Second)
			}
		}
		if got := len(s.take("keeps fetching")); got != clients {
			s.t.Errorf("%d of %d clients got a warning", got, clients)
		}
	})
}

func commitInTransaction(s *stage) {
	s.Coordinator("readers")
	s.TransactionCoordinator("copier")
	p := s.ask(&kmsg.InitProducerIDRequest{TransactionalID: new("copier"), TransactionTimeoutMillis: 60_000}).(*kmsg.InitProducerIDResponse)
	s.ask(&kmsg.AddOffsetsToTxnRequest{TransactionalID: "copier", ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch, Group: "readers"},
		&kmsg.TxnOffsetCommitRequest{
			TransactionalID: "copier", Group: "readers", ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch, Generation: -1,
			Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{}}}},
		})
}

func TestErrorsInPassingGetNoWarning(t *testing.T) {
	write := produce("safe", -1, rawclient.NewBatch("a book"))
	for name, happen := range map[string]func(*stage){
		"short outages": func(s *stage) {
			for range 3 {
				s.Broker(1).Crash()
				s.repeat(write, 3)
				s.Broker(1).Restart()
				s.WaitHealthy()
			}
		},
		"resets that succeed": func(s *stage) {
			beyondEnd := fetch("orders")
			beyondEnd.Topics[0].Partitions[0].FetchOffset = 9
			for range 4 {
				s.ask(beyondEnd, fetch("orders"))
				time.Sleep(3 * time.Second)
			}
		},
		"rare requests": func(s *stage) {
			s.Broker(1).Crash()
			for range 4 {
				s.ask(write)
				time.Sleep(15 * time.Second)
			}
		},
		"an injected error": func(s *stage) {
			s.Fault(minikafka.Fault{APIs: []string{"Produce"}, Error: "NOT_ENOUGH_REPLICAS", Count: minikafka.Always})
			s.repeat(write, 10)
		},
		"a long accident": func(s *stage) {
			s.CreateTopic("far", 1, minikafka.Replicas(0, 1, 2))
			a := s.Accident(minikafka.NoLeader, "far", 0, minikafka.Outage(20*time.Second))
			go func() { _, _ = s.Unchecked().Produce("far", 0, minikafka.Values("a book")...) }()
			time.Sleep(time.Second)
			s.repeat(metadata("far"), 10)
			if s.Partition("far", 0).Leader >= 0 {
				s.t.Error("the partition has a leader")
			}
			a.Wait()
		},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, slog.LevelWarn, func(s *stage) {
				happen(s)
				s.want("clientID")
			}, safeTopic...)
		})
	}
}

func TestRequestThatWaitsForLongIsLogged(t *testing.T) {
	onStage(t, slog.LevelDebug, func(s *stage) {
		patient := fetch("orders")
		patient.MaxWaitMillis = 9000
		s.ask(patient)
		s.want("still waiting")
		patient.MaxWaitMillis = 16_000
		s.ask(patient)
		s.want("still waiting", "waited=15s")

		s.Fault(minikafka.Fault{APIs: []string{"Metadata"}, DelayAnswer: time.Minute})
		if err := s.dial("shop").Send(metadata("orders")); err != nil {
			s.t.Fatal(err)
		}
		time.Sleep(5*time.Second - time.Millisecond)
		s.want("still waiting")
		time.Sleep(time.Millisecond)
		s.want("still waiting", "request=Metadata version=12 topics=orders waited=5s")
	})
}
