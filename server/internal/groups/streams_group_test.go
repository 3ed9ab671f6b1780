package groups

import (
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// TestStreamsRecordsAreKafkas compares records with the bytes that Apache Kafka 4.4.0 writes for them.
func TestStreamsRecordsAreKafkas(t *testing.T) {
	t.Parallel()
	g := newRig(t, nil).shard.newModern("g", streams)
	plain := newMember("m")
	plain.clientID, plain.clientHost, plain.rebalanceMs, plain.client = "c", "/h", 5, streamsClient{processID: "p"}
	m := newMember("m")
	m.instanceID, m.clientID, m.clientHost, m.rebalanceMs = text("i"), "c", "/h", 5
	m.client = streamsClient{topologyEpoch: 3, processID: "p", endpoint: &endpoint{"h", 9}, tags: []keyValue{{"k", "v"}}}
	m.epoch, m.previousEpoch, m.state = 7, 6, memberUnrevoked
	m.assigned = owned{taskTopic(activeTask, "0"): {0: 5, 2: 6}, taskTopic(standbyTask, "1"): {1: 7}}
	m.revoking = owned{taskTopic(activeTask, "1"): {3: 4}}
	target := assignor.Assignment{taskTopic(activeTask, "0"): {0, 2}, taskTopic(standbyTask, "1"): {1}}
	wordCount := &topology{Epoch: 3, Subtopologies: []subtopology{{
		SubtopologyID: "0", SourceTopics: []string{"s"}, RepartitionSinkTopics: []string{"w"},
		RepartitionSourceTopics: []kmsg.TopicInfo{{Topic: "r", NumPartitions: 2, ReplicationFactor: 3}},
		StateChangelogTopics:    []kmsg.TopicInfo{{Topic: "c", Configs: []kmsg.TopicInfoConfig{{Key: "k", Value: "v"}}}},
		CopartitionGroups: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup{
			{SourceTopics: []int16{0}, RepartitionSourceTopics: []int16{0}},
		},
	}}}
	const standbys = "011902156e756d2e7374616e6462792e7265706c69636173023100"
	for _, c := range []struct {
		name       string
		record     coordinator.Record
		key, value string
	}{
		{"member", g.memberRecord(m), "001300016700016d", "00000269000263032f680000000500000003027001026800090002026b02760000"},
		{"plain member", g.memberRecord(plain), "001300016700016d", "000000000263032f6800000005000000000270ff0100"},
		{
			"current", g.currentRecord(m), "001600016700016d", "0000000000070000000602" +
				"020230030000000000000002010009030000000500000006" + "02023102000000010001" + "02023102000000030100050200000004010100",
		},
		{
			"epoch", g.epochRecord(7, epochMetadata{hash: 9, validated: 3, configs: []keyValue{{standbyReplicas, "1"}}}),
			"0011000167", "000000000007000000000000000902000400000003" + standbys,
		},
		{
			"epoch without topics", g.epochRecord(7, epochMetadata{hash: 9, validated: -1, configs: []keyValue{{standbyReplicas, "1"}}}),
			"0011000167", "000000000007000000000000000901" + standbys,
		},
		{"target", g.targetRecord(targetMetadata{7, 1000}), "0014000167", "00000000000701000800000000000003e8"},
		{"target of a member", g.targetMemberRecord("m", target), "001500016700016d", "0000020230030000000000000002000202310200000001000100"},
		{
			"topology", g.topologyRecord(wordCount), "0017000167",
			"0000000000030202300202730102026300000000000002026b0276000002027702027200000002000301000202000001020000000000",
		},
	} {
		if key, value := hex.EncodeToString(c.record.Key), hex.EncodeToString(c.record.Value); key != c.key || value != c.value {
			t.Errorf("%s: got %s %s, want %s %s", c.name, key, value, c.key, c.value)
		}
	}
}

// thread is a client of Kafka Streams. It may take a while to give up tasks.
type thread struct {
	id, process   string
	instance      *string
	epoch         int32
	has, assigned map[task]bool
}

// task is an assigned task.
type task struct {
	key       log.TopicID
	partition int32
}

func taskSet(active, standby []kmsg.TaskIDs) map[task]bool {
	all := map[task]bool{}
	for role, ids := range map[taskRole][]kmsg.TaskIDs{activeTask: active, standbyTask: standby} {
		for _, t := range ids {
			for _, p := range t.Partitions {
				all[task{taskTopic(role, t.SubtopologyID), p}] = true
			}
		}
	}
	return all
}

// counting is a topology with two inputs and a state.
func counting() *topology {
	return &topology{Subtopologies: []subtopology{
		{SubtopologyID: "0", SourceTopics: []string{"a"}, StateChangelogTopics: []kmsg.TopicInfo{{Topic: "counts"}}},
		{SubtopologyID: "1", SourceTopics: []string{"b"}},
	}}
}

// beatStreams sends a heartbeat of a thread, which may not get the answer.
func (r *rig) beatStreams(c *thread, answered bool) error {
	r.t.Helper()
	q := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	q.Version, q.Group, q.MemberID, q.MemberEpoch, q.InstanceID, q.ProcessID = 1, testGroup, c.id, c.epoch, c.instance, &c.process
	if c.epoch == joinEpoch {
		c.has = nil
		q.RebalanceTimeoutMillis, q.Topology = 600_000, counting()
	}
	has := assignor.Assignment{}
	for t := range c.has {
		has[t.key] = append(has[t.key], t.partition)
	}
	q.ActiveTasks, q.StandbyTasks, q.WarmupTasks = taskIDs(has, activeTask), taskIDs(has, standbyTask), []kmsg.TaskIDs{}
	if err := CheckStreamsHeartbeat(q); err != nil {
		r.t.Fatal(err)
	}
	resp, _, o, err := r.shard.StreamsGroupHeartbeat(Client{ID: "client", Host: "/127.0.0.1"}, q)
	if err != nil {
		return err
	}
	r.apply(o)
	if !answered {
		c.assigned = c.has // It starts no tasks that it may have lost meanwhile.
		return nil
	}
	c.epoch = resp.MemberEpoch
	if resp.ActiveTasks != nil {
		c.assigned = taskSet(resp.ActiveTasks, resp.StandbyTasks)
	}
	return nil
}

// TestRandomStreamsGroup: only one client at a time runs a task, whatever clients do and whatever answers are lost. When all is
// calm, every task is run, and every state has a copy in another process.
func TestRandomStreamsGroup(t *testing.T) {
	t.Parallel()
	for _, s := range seed.Several(t, 40) {
		rnd := rand.New(rand.NewPCG(s, s))
		r := newRig(t, nil)
		r.configs[testGroup] = map[string]string{"streams.num.standby.replicas": "1"}
		r.topics(map[string]int{"a": 3, "b": 2, "counts": 3})
		var threads []*thread
		for n := range 600 {
			calm := n > 200
			if len(threads) < 2 || !calm && len(threads) < 7 && rnd.IntN(12) == 0 {
				threads = append(threads, &thread{id: fmt.Sprint("m", n), process: fmt.Sprint("p", rnd.IntN(4))})
				if rnd.IntN(3) == 0 {
					threads[len(threads)-1].instance = text(fmt.Sprint("i", n))
				}
			}
			i := rnd.IntN(len(threads))
			c := threads[i]
			if !calm && c.epoch > joinEpoch && rnd.IntN(20) == 0 {
				threads = slices.Delete(threads, i, i+1)
				if next := r.stopStreams(c, fmt.Sprint("s", n)); next != nil {
					threads = append(threads, next)
				}
				continue
			}
			switch err := r.beatStreams(c, calm || rnd.IntN(8) > 0); {
			case errors.Is(err, kerr.FencedMemberEpoch), errors.Is(err, kerr.UnknownMemberID):
				c.epoch, c.has, c.assigned = joinEpoch, nil, nil
			case err != nil && !errors.Is(err, kerr.UnreleasedInstanceID): // Until the session of its old member ends.
				t.Fatalf("seed %d: %v", s, err)
			}
			if calm || rnd.IntN(2) == 0 {
				c.has = maps.Clone(c.assigned)
			}
			checkTasks(t, s, threads, n == 599)
			r.pass(time.Duration(rnd.IntN(700)) * time.Millisecond)
		}
		r.checkReplay()
		got, processes := map[taskRole]int{}, map[string]bool{}
		for _, c := range threads {
			processes[c.process] = true
			for have := range c.has {
				got[taskRole(have.key[0])]++
			}
		}
		if want := min(len(processes)-1, 1) * 3; got[activeTask] != 5 || got[standbyTask] != want {
			t.Errorf("seed %d: at the end there are %d active and %d standby tasks, want 5 and %d", s, got[activeTask], got[standbyTask], want)
		}
	}
}

// stopStreams makes a client leave. A static one is replaced by another.
func (r *rig) stopStreams(c *thread, id string) (next *thread) {
	r.t.Helper()
	left := &thread{id: c.id, process: c.process, instance: c.instance, epoch: leaveEpoch}
	if c.instance != nil {
		left.epoch = leaveStaticEpoch
		next = &thread{id: id, process: c.process, instance: c.instance}
	}
	if err := r.beatStreams(left, false); err != nil {
		r.t.Fatal(err)
	}
	return next
}

// checkTasks finds tasks that two clients run, and, when all is calm, those that a process has twice.
func checkTasks(t *testing.T, seed uint64, threads []*thread, calm bool) {
	t.Helper()
	by := map[string]string{}
	for _, c := range threads {
		for have := range c.has {
			role, subtopology := taskOf(have.key)
			at := c.process
			if role == activeTask {
				at = "everywhere"
			}
			task := fmt.Sprintf("%s_%d %s", subtopology, have.partition, at)
			if other := by[task]; other != "" && (role == activeTask || calm) {
				t.Fatalf("seed %d: %s and %s both have %s", seed, other, c.id, task)
			}
			by[task] = c.id
		}
	}
}
