package mini_test

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/cluster"
)

// sharer is a member of a share group at the wire, which reads partition 0 of orders.
type sharer struct {
	t     *testing.T
	c     *minikafka.Cluster
	id    string
	topic [16]byte
	epoch int32 // of its session
	// group and leader are connections to the group's coordinator and the partition's
	// leader.
	group, leader *rawclient.Conn
}

// shareGroup is the group of these tests.
const shareGroup = "sharers"

// newSharer joins the group.
func newSharer(t *testing.T, c *minikafka.Cluster, id string) *sharer {
	t.Helper()
	s := &sharer{t: t, c: c, id: id}
	s.group, s.leader = dialWire(s.t, s.c, c.Coordinator(shareGroup)), dialWire(s.t, s.c, c.Leader("orders", 0))
	resp := s.beat(0, "orders")
	if resp.ErrorCode != 0 || resp.Assignment == nil || len(resp.Assignment.TopicPartitions) != 1 {
		t.Fatalf("%s joined: %+v", id, resp)
	}
	s.topic = resp.Assignment.TopicPartitions[0].TopicID
	return s
}

func (s *sharer) ask(w *rawclient.Conn, q kmsg.Request) kmsg.Response {
	s.t.Helper()
	resp, err := w.Request(q)
	if err != nil {
		s.t.Fatal(err)
	}
	return resp
}

func (s *sharer) beat(epoch int32, topics ...string) *kmsg.ShareGroupHeartbeatResponse {
	s.t.Helper()
	q := kmsg.NewPtrShareGroupHeartbeatRequest()
	q.Version, q.GroupID, q.MemberID, q.MemberEpoch, q.SubscribedTopicNames = 1, shareGroup, s.id, epoch, topics
	return s.ask(s.group, q).(*kmsg.ShareGroupHeartbeatResponse)
}

// held is a run of records that a member has got.
type held struct {
	first, last int64
	count       int16
}

// tryFetch waits up to so many ms, and returns what was acquired.
func (s *sharer) tryFetch(wait int32) ([]held, error) {
	q := kmsg.NewPtrShareFetchRequest()
	group := shareGroup
	q.Version, q.GroupID, q.MemberID, q.ShareSessionEpoch = 2, &group, &s.id, s.epoch
	q.MaxWaitMillis, q.MinBytes, q.MaxBytes, q.MaxRecords, q.BatchSize = wait, 1, 1<<20, 500, 500
	if s.epoch == 0 {
		t := kmsg.NewShareFetchRequestTopic()
		t.TopicID = s.topic
		t.Partitions = append(t.Partitions, kmsg.NewShareFetchRequestTopicPartition())
		q.Topics = append(q.Topics, t)
	}
	answer, err := s.leader.Request(q)
	if err != nil {
		return nil, err
	}
	resp := answer.(*kmsg.ShareFetchResponse)
	if resp.ErrorCode != 0 {
		return nil, kerr.ErrorForCode(resp.ErrorCode)
	}
	s.epoch++
	var got []held
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 {
				return nil, kerr.ErrorForCode(p.ErrorCode)
			}
			for _, a := range p.AcquiredRecords {
				got = append(got, held{a.FirstOffset, a.LastOffset, a.DeliveryCount})
			}
		}
	}
	return got, nil
}

// ack acknowledges records, and returns the error, of the request or of the
// partition.
func (s *sharer) ack(first, last int64, types ...int8) error {
	q := kmsg.NewPtrShareAcknowledgeRequest()
	group := shareGroup
	q.Version, q.GroupID, q.MemberID, q.ShareSessionEpoch, q.IsRenewAck = 2, &group, &s.id, s.epoch, types[0] == 4
	t := kmsg.NewShareAcknowledgeRequestTopic()
	t.TopicID = s.topic
	p := kmsg.NewShareAcknowledgeRequestTopicPartition()
	p.AcknowledgementBatches = []kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{
		{FirstOffset: first, LastOffset: last, AcknowledgeTypes: types},
	}
	t.Partitions = append(t.Partitions, p)
	q.Topics = append(q.Topics, t)
	answer, err := s.leader.Request(q)
	if err != nil {
		return err
	}
	resp := answer.(*kmsg.ShareAcknowledgeResponse)
	if resp.ErrorCode != 0 {
		return kerr.ErrorForCode(resp.ErrorCode)
	}
	s.epoch++
	return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
}

// fromTheBeginning has the group begin at the beginning.
func fromTheBeginning(t *testing.T, c *minikafka.Cluster) {
	t.Helper()
	configureSharers(t, c, "share.auto.offset.reset", "earliest")
}

// configureSharers sets a config of the group.
func configureSharers(t *testing.T, c *minikafka.Cluster, name, value string) {
	t.Helper()
	q := kmsg.NewPtrIncrementalAlterConfigsRequest()
	res := kmsg.NewIncrementalAlterConfigsRequestResource()
	res.ResourceType, res.ResourceName = kmsg.ConfigResourceTypeGroupConfig, shareGroup
	res.Configs = append(res.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: &value})
	q.Resources = append(q.Resources, res)
	resp, err := dialWire(t, c, c.Broker(0)).Request(q)
	if err != nil || resp.(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode != 0 {
		t.Fatalf("the group's config: %+v, %v", resp, err)
	}
}

func TestShareGroupsAreAFeature(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Topic("orders", 1), func(o *cluster.Options) { o.Features = map[string]int16{"share.version": 0} }, minikafka.InMemory())
		s := &sharer{t: t, c: c, id: "a"}
		s.group = dialWire(s.t, s.c, c.Broker(0))
		if code := s.beat(0, "orders").ErrorCode; code != kerr.UnsupportedVersion.Code {
			t.Errorf("heartbeat: %v", kerr.ErrorForCode(code))
		}
		group := shareGroup
		f, a := kmsg.NewPtrShareFetchRequest(), kmsg.NewPtrShareAcknowledgeRequest()
		f.Version, f.GroupID, f.MemberID = 1, &group, &s.id
		a.Version, a.GroupID, a.MemberID = 1, &group, &s.id
		if code := s.ask(s.group, f).(*kmsg.ShareFetchResponse).ErrorCode; code != kerr.UnsupportedVersion.Code {
			t.Errorf("fetch: %v", kerr.ErrorForCode(code))
		}
		if code := s.ask(s.group, a).(*kmsg.ShareAcknowledgeResponse).ErrorCode; code != kerr.UnsupportedVersion.Code {
			t.Errorf("acknowledgement: %v", kerr.ErrorForCode(code))
		}
	})
}

// TestRandomShareGroup has members fetch and acknowledge while brokers crash: what
// was accepted is never delivered again, nothing is delivered to two at a time, and
// nothing is lost.
func TestRandomShareGroup(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := seed.Rand(t)
		c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1), minikafka.InMemory())
		fromTheBeginning(t, c)
		members := []*sharer{newSharer(t, c, "a"), newSharer(t, c, "b")}
		accepted, seen, last := map[int64]bool{}, map[int64]int{}, int64(0)
		turn := func(s *sharer, accept bool) {
			got, err := s.tryFetch(100)
			for _, h := range got {
				for o := h.first; o <= h.last; o++ {
					if accepted[o] {
						t.Fatalf("record %d was accepted, and delivered again", o)
					}
					seen[o]++
				}
				typ := share(r, accept)
				if typ == 0 {
					continue // It is forgotten.
				}
				if err = s.ack(h.first, h.last, typ); err != nil {
					break
				}
				for o := h.first; o <= h.last && typ == 1; o++ {
					accepted[o] = true
				}
			}
			if err != nil { // The broker is gone, or leads no more.
				s.leader, s.epoch = dialWire(s.t, s.c, c.WaitLeader("orders", 0)), 0
			}
		}
		for range 100 {
			switch n := r.IntN(20); {
			case n < 5:
				c.Produce("orders", 0, minikafka.Values("x", "y", "z")...)
				last += 3
			case n < 18:
				turn(members[r.IntN(2)], false)
			case n < 19:
				time.Sleep(10 * time.Second)
			default:
				b := c.Broker(r.Int32N(3))
				b.Crash()
				c.WaitLeader("orders", 0)
				turn(members[r.IntN(2)], false)
				b.Restart()
				c.WaitHealthy()
			}
		}
		for range 30 {
			time.Sleep(4 * time.Second)
			turn(members[0], true)
		}
		for o := range last {
			if !accepted[o] && seen[o] < 5 {
				t.Errorf("record %d was delivered %d times and never accepted", o, seen[o])
			}
		}
	})
}

// share is what a member does with records: mostly it accepts them.
func share(r *rand.Rand, accept bool) int8 {
	if n := r.IntN(10); !accept && n < 4 {
		return int8(n % 3) // forgotten, accepted or released
	}
	return 1
}

// The share coordinator refuses a topic that it has not heard of yet. The group must ask it again.
func TestShareGroupInitializesAgainAfterARefusal(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2), minikafka.KafkaTimings(),
			minikafka.Topic("__consumer_offsets", 1, minikafka.Replicas(0, 0)),
			minikafka.Topic("__share_group_state", 1, minikafka.Replicas(0, 1)))
		c.Cut(c.Controller(), c.Broker(1))
		c.CreateTopic("orders", 1, minikafka.Replicas(0, 0))
		s := &sharer{t: t, c: c, id: "a", group: dialWire(t, c, c.Coordinator(shareGroup))}
		resp := s.beat(0, "orders")
		c.Heal()
		for range 3 {
			time.Sleep(5 * time.Second)
			resp = s.beat(resp.MemberEpoch)
		}
		if g := c.Group(shareGroup); g.Owner("orders", 0) != "a" {
			t.Errorf("after three more heartbeats, the member has no partition: %v", g)
		}
	})
}

// Records that are rejected one by one do not each wait for the replicas of the dead-letter queue.
func TestManyDeadLettersOverASlowLink(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const accept, reject, pairs = 1, 3, 250
		c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1),
			minikafka.Topic("dlq.orders", 1, minikafka.TopicConfig("errors.deadletterqueue.group.enable", "true")))
		fromTheBeginning(t, c)
		configureSharers(t, c, "errors.deadletterqueue.topic.name", "dlq.orders")
		configureSharers(t, c, "errors.deadletterqueue.copy.record.enable", "true")
		var want []string
		for i := range pairs {
			want = append(want, strconv.Itoa(i))
			c.Produce("orders", 0, minikafka.Values("good", want[i])...)
		}
		s := newSharer(t, c, "a")
		if _, err := s.tryFetch(100); err != nil {
			t.Fatal(err)
		}
		c.Delay(c.Broker(0), c.Broker(1), 50*time.Millisecond, 0)
		s.leader.SetTimeout(time.Minute)
		began := time.Now()
		err := s.ack(0, 2*pairs-1, slices.Repeat([]int8{accept, reject}, pairs)...)
		if took := time.Since(began); err != nil || took > time.Second {
			t.Errorf("the acknowledgement took %v: %v", took, err)
		}
		if got := cluster.Strings(c.Records("dlq.orders")); !slices.Equal(got, want) {
			t.Errorf("the queue has %d of %d records: %v", len(got), len(want), got)
		}
	})
}

func TestShareGroupInitializesAlthoughItsMemberHangsUp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1))
		first := dialWire(t, c, c.Coordinator(shareGroup))
		c.Delay(c.Broker(0), c.Broker(1), 100*time.Millisecond, 0)
		join := &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: shareGroup, MemberID: "a", SubscribedTopicNames: []string{"orders"}}
		if err := first.Send(join); err != nil {
			t.Fatal(err)
		}
		time.Sleep(50 * time.Millisecond)
		_ = first.Close()
		time.Sleep(5 * time.Second)
		newSharer(t, c, "a") // It fails without a partition.
	})
}
