package server_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication/fabric"
	"github.com/minikafka/minikafka/server/broker"
)

const offsetsTopic = "__consumer_offsets"

// find asks broker 1 for the coordinators of groups.
func (c *cluster) find(groups ...string) []kmsg.FindCoordinatorResponseCoordinator {
	c.t.Helper()
	q := kmsg.NewPtrFindCoordinatorRequest()
	q.Version, q.CoordinatorKeys = 6, groups
	return c.dial(1).ask(q).(*kmsg.FindCoordinatorResponse).Coordinators
}

func TestFindCoordinatorCreatesTheTopic(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, nil)
	if c.oldestImage().Topics.Get(offsetsTopic) != nil {
		t.Error("the topic is there, and nobody has asked for it")
	}
	began := time.Now()
	found := c.find("a", "b")
	t.Logf("%d coordinators after %v", len(found), time.Since(began))
	for _, got := range found {
		partition := broker.CoordinatorPartition(got.Key, 50)
		if got.ErrorCode != 0 || got.NodeID != c.leader(offsetsTopic, partition) {
			t.Errorf("%s: %v, broker %d", got.Key, kerr.ErrorForCode(got.ErrorCode), got.NodeID)
		}
	}
}

// TestFindCoordinatorDuringCreation asks while another request creates __consumer_offsets. A
// coordinator that hears of it late must not be named before it serves.
func TestFindCoordinatorDuringCreation(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, map[string]string{"offsets.topic.replication.factor": "1"})
	c.fabric.Delay(fabric.Controller(1), fabric.Broker(2), 200*time.Millisecond, 0)
	c.brokers[1].AutoCreate([]string{offsetsTopic})
	c.eventually("the topic", func() bool { return c.brokers[1].Image().Topics.Get(offsetsTopic) != nil })
	for _, got := range c.find("a", "b", "c") {
		if partition := broker.CoordinatorPartition(got.Key, 50); !slices.Contains(c.brokers[got.NodeID].Groups.Led(), partition) {
			t.Errorf("broker %d does not coordinate %s yet", got.NodeID, got.Key)
		}
	}
}

// TestOffsetsTopicDeleted deletes __consumer_offsets with its groups; new groups work.
func TestOffsetsTopicDeleted(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, nil)
	adm := c.kadm()
	c.createTopic("t", 1, 1, nil)
	var o kadm.Offsets
	o.AddOffset("t", 0, 5, -1)
	if err := adm.CommitAllOffsets(c.ctx(), "g", o); err != nil {
		t.Fatal(err)
	}
	fetched := func() (offset int64) {
		t.Helper()
		got, err := adm.FetchOffsets(c.ctx(), "g")
		if err != nil {
			t.Fatal(err)
		}
		if o, ok := got.Lookup("t", 0); ok {
			return o.At
		}
		return -1
	}
	if got := fetched(); got != 5 {
		t.Errorf("fetched %d", got)
	}
	old := c.id(offsetsTopic, 0)
	c.deleteTopic(offsetsTopic)
	if got := fetched(); got != -1 {
		t.Errorf("fetched %d after the topic was deleted", got)
	}
	c.eventually("a new topic", func() bool {
		t := c.oldestImage().Topics.Get(offsetsTopic)
		return t != nil && t.ID != old.Topic
	})
	if err := adm.CommitAllOffsets(c.ctx(), "g", o); err != nil {
		t.Fatal(err)
	}
	if got := fetched(); got != 5 {
		t.Errorf("fetched %d from the new topic", got)
	}
}

func TestOffsetsAreCompressed(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, map[string]string{
		"offsets.topic.replication.factor": "1", "offsets.topic.num.partitions": "1", "offsets.topic.compression.codec": "3",
	})
	c.createTopic("t", 1, 1, nil)
	var o kadm.Offsets
	o.AddOffset("t", 0, 5, -1)
	if err := c.kadm().CommitAllOffsets(c.ctx(), "g", o); err != nil {
		t.Fatal(err)
	}
	raw, err := c.brokers[1].Replicas.Replica(c.id(offsetsTopic, 0)).Log().Read(0, 1<<40, 1<<20, true)
	if err != nil {
		t.Fatal(err)
	}
	b, _, err := log.ParseBatch(raw)
	if err != nil || b.Codec() != log.CodecLz4 || !b.ValidCRC() {
		t.Errorf("a batch of codec %d, %v", b.Codec(), err)
	}
	c.crash(1)
	c.start(1)
	c.ready(1)
	got, err := c.kadm().FetchOffsets(c.ctx(), "g")
	if o, ok := got.Lookup("t", 0); err != nil || !ok || o.At != 5 {
		t.Errorf("after a restart: %v, %v", got, err)
	}
}

// TestCoordinatorLoadsACompactedLog commits often, waits for a compaction, and checks the offsets
// at another coordinator.
func TestCoordinatorLoadsACompactedLog(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, map[string]string{
		"offsets.topic.replication.factor": "2", "offsets.topic.num.partitions": "1", "log.roll.ms": "1",
		"log.cleaner.backoff.ms": "20", "log.cleaner.min.cleanable.ratio": "0.01",
	})
	c.createTopic("t", 3, 1, nil)
	adm := c.kadm()
	const last = 200
	for i := range last + 1 {
		var o kadm.Offsets
		o.AddOffset("t", int32(i%3), int64(i), -1)
		if err := adm.CommitAllOffsets(c.ctx(), fmt.Sprint("g", i%2), o); err != nil {
			t.Fatal(err)
		}
	}
	coordinator := c.leader(offsetsTopic, 0)
	id := c.id(offsetsTopic, 0)
	for _, b := range c.brokers {
		l := b.Replicas.Replica(id).Log()
		c.eventually("a compacted log", func() bool { return l.Size() < 10000 })
	}
	c.inSync(offsetsTopic, 0, 2)
	c.crash(coordinator)
	c.eventually("another coordinator", func() bool { return c.oldestImage().Partition(id).Leader != coordinator })
	adm = c.kadm()
	for _, group := range []string{"g0", "g1"} {
		got, err := adm.FetchOffsets(c.ctx(), group)
		if err != nil {
			t.Fatal(err)
		}
		for p := range int32(3) { // every group has committed for each partition
			want := int64(last)
			for want%3 != int64(p) || fmt.Sprint("g", want%2) != group {
				want--
			}
			if o, ok := got.Lookup("t", p); !ok || o.At != want {
				t.Errorf("%s, partition %d: %v, want %d", group, p, o.At, want)
			}
		}
	}
}
