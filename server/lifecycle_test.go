package server_test

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server"
	"github.com/minikafka/minikafka/server/broker"
)

func TestStartErrors(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, nil)
	path := filepath.Join(c.dir, "broker-1.db")
	try := func(id int32, cluster, listen, path string) error {
		b, err := server.Start(broker.Config{
			ID: id, Listeners: []broker.Listener{{Listen: listen}}, Network: c.tcp, Fabric: c.fabric, Controllers: []int32{1}, Path: path, ClusterID: cluster, Timing: timing(),
		})
		if err == nil {
			b.Crash()
		}
		return err
	}
	fresh := func() string { return filepath.Join(t.TempDir(), "b.db") }
	if err := try(2, clusterID, "127.0.0.1:0", path); !errors.Is(err, log.ErrInUse) {
		t.Errorf("a file in use: %v", err)
	}
	if err := try(2, clusterID, c.listen[1], fresh()); err == nil || !strings.Contains(err.Error(), c.listen[1]) {
		t.Errorf("an address in use: %v", err)
	}
	if err := try(1, clusterID, "127.0.0.1:0", fresh()); err == nil {
		t.Error("a broker of this id runs")
	}
	if err := try(2, clusterID, "127.0.0.1:0", fresh()); err != nil {
		t.Errorf("after errors: %v", err)
	}
	c.crash(1)
	if err := try(2, clusterID, "127.0.0.1:0", path); !errors.Is(err, broker.ErrWrongFile) {
		t.Errorf("another broker's file: %v", err)
	}
	if err := try(1, "another", "127.0.0.1:0", path); !errors.Is(err, broker.ErrWrongFile) {
		t.Errorf("another cluster's file: %v", err)
	}
	c.start(1)
}

// Topics that were deleted while a broker was down are deleted when it is back.
func TestStrayPartitionsAreDeleted(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, nil)
	c.createTopic("t", 1, 2, nil)
	id := c.id("t", 0)
	c.crash(2)
	c.deleteTopic("t")
	b := c.start(2)
	c.ready(2)
	c.eventually("the deletion", func() bool { return b.Image().Topics.Get("t") == nil })
	if r := b.Replicas.Replica(id); r != nil {
		t.Error("a replica of a deleted topic")
	}
	b.Crash()
	delete(c.brokers, 2)
	db, err := log.Open(filepath.Join(c.dir, "broker-2.db"), log.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	if left := db.Partitions(); len(left) != 0 {
		t.Errorf("the file keeps %v", left)
	}
}

func (c *cluster) deleteTopic(name string) {
	c.t.Helper()
	q := kmsg.NewPtrDeleteTopicsRequest()
	q.TopicNames, q.TimeoutMillis = []string{name}, 5000
	topic := kmsg.NewDeleteTopicsRequestTopic()
	topic.Topic = &name
	q.Topics = append(q.Topics, topic)
	if resp, err := q.RequestWith(c.ctx(), c.kgo().Broker(1)); err != nil || resp.Topics[0].ErrorCode != 0 {
		c.t.Fatalf("delete %s: %+v %v", name, resp, err)
	}
}
