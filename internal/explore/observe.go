package explore

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/backstage"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/server/cluster"
)

// askWithin limits a request that explore sends itself.
const askWithin = 10 * time.Second

// observation is what a run has done: the history for the judge, and what the plan needs.
type observation struct {
	judge.History
	trace
	layouts map[string]layout // by the topics that the program has written to
	brokers int
	// passed has the offsets that were committed, or at which the current instance began.
	passed offsets
}

// layout is where the records of a topic are.
type layout struct {
	partitions, replicas int
	// placement counts the records by partition.
	placement map[int32]int
}

// observe asks the cluster what the program has done so far.
func (r *Run) observe() (o observation, err error) {
	o.trace = r.watch.snapshot()
	o.brokers = len(r.cluster.Brokers())
	o.Clients = o.clients
	o.Requests = map[string]int{}
	for _, name := range requests {
		o.Requests[name] = o.count(name)
	}
	o.OpenTransaction = len(r.openTransactions()) > 0
	groups, err := r.cluster.Groups()
	if err != nil {
		return o, err
	}
	o.Groups = len(groups)
	o.passed = committedOffsets(groups, o.groups)
	for p, start := range o.starts {
		o.passed[p] = max(o.passed[p], start)
	}
	if err := r.observeInput(&o); err != nil {
		return o, err
	}
	if err := r.observeOutputs(&o); err != nil {
		return o, err
	}
	o.Audit = *backstage.Of(r.cluster).AuditExpecting(r.options.Expect...)
	return o, nil
}

// isSource reports whether the program reads a topic, in this run or without faults. Its own changelogs do not count,
// because it reads them only when it starts.
func (r *Run) isSource(topic string, t trace) bool {
	reads := t.reads[topic] || (r.normal != nil && r.normal.reads[topic])
	isChangelog := reads && t.written(topic) > 0 && r.compacted(topic)
	return reads && !isChangelog
}

// inputTopics returns the topics that are sources.
func (r *Run) inputTopics(t trace) []string {
	return slices.DeleteFunc(r.cluster.Topics(), func(topic string) bool { return !r.isSource(topic, t) })
}

// observeInput counts the records of the topics that the program reads.
func (r *Run) observeInput(o *observation) error {
	o.Input.Delivered = !o.delivered.IsZero()
	for _, topic := range r.inputTopics(o.trace) {
		count := 0
		err := r.eachRecord(topic, func(record *cluster.Record) {
			count++
			if record.Offset >= o.passed[accident.Target{Topic: topic, Partition: record.Partition}] {
				o.Input.Uncommitted++
			}
		})
		if err != nil {
			return err
		}
		o.Input.Records += count
		o.Input.Foreign += max(0, count-o.written(topic))
	}
	return nil
}

// observeSources keeps the records of the topics that the program reads, and how far it has come in them.
func (r *Run) observeSources(o *observation) error {
	o.Sources = map[string]judge.Source{}
	for _, topic := range r.inputTopics(o.trace) {
		records, placement, err := r.readTopic(topic)
		if err != nil {
			return err
		}
		if r.normal != nil && records == r.normal.Sources[topic].Records {
			records = r.normal.Sources[topic].Records // the runs share its memory
		}
		s := judge.Source{Records: records, Passed: map[int32]int64{}, LeftBehind: map[int32]int64{}}
		s.Foreign = records.Len() > o.written(topic)
		s.Lookup = r.program != nil && r.program.isLookup(topic, o.trace)
		for partition := range placement {
			p := accident.Target{Topic: topic, Partition: partition}
			s.Passed[partition] = o.passed[p]
			s.LeftBehind[partition] = r.events.leftBehind(p, o.positions[p])
		}
		o.Sources[topic] = s
	}
	return nil
}

// readTopic returns the records of a topic, and their number in each partition.
func (r *Run) readTopic(topic string) (_ match.Records, placement map[int32]int, err error) {
	var records match.Recorder
	placement = map[int32]int{}
	err = r.eachRecord(topic, func(record *cluster.Record) {
		var headers strings.Builder
		for _, h := range record.Headers {
			writeHeader(&headers, h.Key, h.Value)
		}
		records.Add(match.Record{
			Key: string(record.Key), Value: string(record.Value), Headers: headers.String(), Partition: record.Partition, Offset: record.Offset,
		})
		placement[record.Partition]++
	})
	return records.Records(), placement, err
}

// committedOffsets returns the lowest offset of each partition among the groups in use. Other groups are those of dead instances.
func committedOffsets(groups []cluster.GroupState, inUse map[string]bool) offsets {
	anyInUse := slices.ContainsFunc(groups, func(g cluster.GroupState) bool { return inUse[g.ID] })
	lowest := offsets{}
	for _, g := range groups {
		if anyInUse && !inUse[g.ID] {
			continue
		}
		for _, o := range g.Offsets {
			p := accident.Target{Topic: o.Topic, Partition: o.Partition}
			if other, known := lowest[p]; o.Offset >= 0 && (!known || o.Offset < other) {
				lowest[p] = o.Offset
			}
		}
	}
	return lowest
}

func (r *Run) observeOutputs(o *observation) error {
	o.Outputs = map[string]judge.Output{}
	o.layouts = map[string]layout{}
	partitions := r.cluster.Status().Partitions
	for _, topic := range r.cluster.Topics() {
		if o.written(topic) == 0 {
			continue
		}
		records, placement, err := r.readTopic(topic)
		if err != nil {
			return err
		}
		l := layout{placement: placement}
		out := judge.Output{Records: records, Compacted: r.compacted(topic), Read: o.reads[topic], Early: o.seenByThen[wholeTopic(topic)]}
		firstBeat := out.Early == 1 && r.program != nil && o.Input.Foreign > 0 && !o.reads[topic]
		out.Unprompted = firstBeat || r.watch.ignores(topic)
		for _, p := range partitions {
			if p.Topic == topic {
				l.partitions++
				l.replicas = len(p.Replicas)
				out.Trimmed = out.Trimmed || p.LogStart > 0
			}
		}
		o.Outputs[topic] = out
		o.layouts[topic] = l
	}
	return nil
}

// compacted reports whether a topic keeps only the last value of each key. It is false if no broker responds.
func (r *Run) compacted(topic string) bool {
	q := &kmsg.DescribeConfigsRequest{Version: 1, Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, ConfigNames: []string{"cleanup.policy"}},
	}}
	response, _ := r.ask(r.cluster.Brokers()[0].ID(), q).(*kmsg.DescribeConfigsResponse)
	if response == nil || len(response.Resources) == 0 {
		return false
	}
	return slices.ContainsFunc(response.Resources[0].Configs, func(c kmsg.DescribeConfigsResponseResourceConfig) bool {
		return c.Value != nil && *c.Value != "delete"
	})
}

// ask returns nil if the broker does not respond.
func (r *Run) ask(broker int32, q kmsg.Request) kmsg.Response {
	ctx, cancel := context.WithTimeout(context.Background(), askWithin)
	defer cancel()
	response, err := backstage.Of(r.cluster).Ask(ctx, broker, q)
	if err != nil {
		return nil
	}
	return response
}

// openTransactions returns those whose records wait for a commit.
func (r *Run) openTransactions() []cluster.TransactionState {
	all, _ := r.cluster.Transactions() // a closed cluster has none
	return slices.DeleteFunc(all, func(s cluster.TransactionState) bool { return s.State != "Ongoing" })
}

// effects returns the outputs that can show the program's work.
func (o *observation) effects() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(o.Outputs)), func(name string) bool {
		out := o.Outputs[name]
		return out.Records.Len() == 0 || out.Unprompted && out.Records.Alike()
	})
}

// eachRecord reads a topic without keeping it in memory.
func (r *Run) eachRecord(topic string, see func(*cluster.Record)) error {
	reading := cluster.Reading{Topic: topic}
	for {
		some, err := r.cluster.Read(&reading)
		if err != nil || len(some) == 0 {
			return err
		}
		for i := range some {
			see(&some[i])
		}
	}
}
