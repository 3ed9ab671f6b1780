package lives

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/server/cluster"
)

// run is a cluster from its start to its end.
type run struct {
	*life
	cluster *mini.Cluster
	writers sync.WaitGroup
	killed  bool // life.mu guards it
}

// step does one thing to the cluster, and lets some time pass. Errors are normal, because of earlier faults.
func (r *run) step() {
	steps := []func(){r.write, r.write, r.write, r.write, r.writeWithOneAck, r.changeTopic}
	if r.options.Configs[unclean] == "" { // otherwise faults may lose records
		steps = append(steps, r.breakNode, r.breakNode, r.breakNode, r.restartNode, r.breakReplication, r.changeBrokers)
	}
	pick(r.life, steps...)()
	time.Sleep(pick(r.life, 0, 0, time.Millisecond, 30*time.Millisecond, 700*time.Millisecond, 2*time.Second))
	synctest.Wait()
}

func (r *run) partition() (topic string, partition int32) {
	topic = pick(r.life, slices.Sorted(maps.Keys(r.topics))...)
	return topic, int32(r.random.IntN(r.topics[topic]))
}

func (r *run) broker() cluster.Node { return pick(r.life, r.cluster.Brokers()...) }

func (r *run) node() cluster.Node {
	if r.oneIn(4) {
		return pick(r.life, r.cluster.Controllers()...)
	}
	return r.broker()
}

// record returns a record with a key of its own, which compaction keeps.
func (r *run) record() cluster.Record {
	name := []byte(r.name("record"))
	return cluster.Record{Key: name, Value: name}
}

// write writes in the background, so that the cluster may end meanwhile.
func (r *run) write() {
	topic, partition := r.partition()
	record := r.record()
	r.writers.Go(func() {
		offset, err := r.cluster.Produce(topic, partition, record)
		r.tell("write %s to %s/%d: offset %d, acknowledged: %v", record.Value, topic, partition, offset, err == nil)
		r.mu.Lock()
		defer r.mu.Unlock()
		if err == nil && !r.killed {
			r.acknowledged[place{topic, partition, offset}] = string(record.Value)
		}
	})
}

// writeWithOneAck makes logs differ. Its record may be lost.
func (r *run) writeWithOneAck() {
	topic, partition := r.partition()
	n, record := r.broker(), r.record()
	r.writers.Go(func() {
		if offset, err := n.Produce(topic, partition, record); err == nil {
			r.tell("write %s to %s/%d on %v with acks=1: offset %d", record.Value, topic, partition, n, offset)
		}
	})
}

func (r *run) breakNode() {
	n := r.node()
	faults := map[string]func() error{
		"crash":     n.Crash,
		"shut down": n.Shutdown,
		"pause":     n.Pause,
		"cut off":   func() error { return r.cluster.Split(n) },
		"slow disk": func() error { return n.Disk(cluster.Disk{SlowWrites: time.Second}) },
		"bad disk":  func() error { return n.Disk(cluster.Disk{FailWrite: 1}) },
	}
	if r.flushes {
		faults["power off"] = n.PowerOff
	}
	name := pick(r.life, slices.Sorted(maps.Keys(faults))...)
	r.tell("%s: %v: %v", name, n, faults[name]() == nil)
}

func (r *run) restartNode() {
	n := r.node()
	_, _, _ = r.cluster.Heal(), n.Disk(cluster.Disk{}), n.Resume()
	r.tell("heal, and restart %v: %v", n, n.Restart() == nil)
}

func (r *run) breakReplication() {
	if r.oneIn(2) {
		from, to := r.node(), r.node()
		r.tell("delay from %v to %v: %v", from, to, r.cluster.Delay(from, to, 100*time.Millisecond, 0) == nil)
		return
	}
	topic, partition := r.partition()
	_, err := r.cluster.HoldReplication(topic, partition)
	r.tell("hold %s/%d: %v", topic, partition, err == nil)
}

func (r *run) changeBrokers() {
	topic, partition := r.partition()
	switch r.random.IntN(4) {
	case 0:
		n, err := r.cluster.AddBroker()
		r.tell("add %v: %v", n, err == nil)
	case 1:
		n := r.broker()
		r.tell("remove %v: %v", n, r.cluster.RemoveBroker(n.ID()) == nil)
	default:
		replicas := slices.Compact([]int32{r.broker().ID(), r.broker().ID()})
		r.tell("move %s/%d to %v: %v", topic, partition, replicas, r.cluster.Stage().Reassign(topic, partition, replicas) == nil)
	}
}

func (r *run) changeTopic() {
	topic, _ := r.partition()
	switch {
	case r.oneIn(3):
		t := cluster.Topic{Name: r.name("topic"), Partitions: 1, ReplicationFactor: 1 + r.random.IntN(len(r.cluster.Brokers()))}
		err := r.cluster.CreateTopic(t)
		r.tell("create %s with %d replicas: %v", t.Name, t.ReplicationFactor, err == nil)
		if err == nil {
			r.topics[t.Name] = t.Partitions
		}
	case topic != "orders" && topic != "payments": // The options may create these two again.
		delete(r.topics, topic)
		r.tell("delete %s: %v", topic, r.cluster.DeleteTopic(topic) == nil)
	default:
		r.setMinISR(pick(r.life, topic, ""))
	}
}

// setMinISR changes the config of a topic, or with "" that of the cluster.
func (r *run) setMinISR(topic string) {
	value := pick(r.life, "1", "2", "3")
	resource := kmsg.IncrementalAlterConfigsRequestResource{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: minISR, Value: &value}},
	}
	if topic == "" {
		resource.ResourceType = kmsg.ConfigResourceTypeBroker
	}
	ctx, cancel := context.WithTimeout(r.t.Context(), time.Second)
	defer cancel()
	_, err := r.cluster.Ask(ctx, r.broker().ID(), &kmsg.IncrementalAlterConfigsRequest{
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{resource},
	})
	r.tell("set %s=%s for %s: %v", minISR, value, cmp.Or(topic, "the cluster"), err == nil)
}

// kill leaves a copy of the directory to the next start. What the cluster does afterwards does not count.
func (r *run) kill() {
	synctest.Wait()
	r.tell("kill\n%v", r.cluster.Status())
	r.options.DataDir = r.copyDirectory()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.killed = true
}

func (r *run) close() {
	if !r.killed {
		r.tell("close\n%v", r.cluster.Status())
	}
	if err := r.cluster.Close(); err != nil {
		r.t.Error(err)
	}
	r.writers.Wait()
}
