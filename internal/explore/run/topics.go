package run

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/explore/alias"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// This file follows the topics of a test, which may create them, delete them, and name them differently in each run.

// topicNotes are what the end of a run no longer shows.
type topicNotes struct {
	mu sync.Mutex // guards the following
	// written are the topics in the order of their first records.
	written []string
	// atFirstRecord and requested are only filled in a run without faults.
	atFirstRecord map[string]judge.Settings
	requested     map[string]judge.Settings
}

// noteTopics gets each request before the accident does.
func (r *Run) noteTopics(q *faults.Request) {
	for _, p := range accident.Points(q) {
		if p.Request == "" && r.topics.addWritten(p.Topic) && r.Faultless() {
			r.topics.set(r.topics.atFirstRecord, p.Topic, settingsOf(r.Cluster, p.Topic))
		}
	}
	if create, is := q.Body.(*kmsg.CreateTopicsRequest); is && r.Faultless() && !create.ValidateOnly {
		for _, t := range create.Topics {
			if s := requestedSettings(t); s.Unsafe() != "" && slices.Contains(r.Cluster.Topics(), t.Topic) {
				r.topics.set(r.topics.requested, t.Topic, s)
			}
		}
	}
}

// addWritten reports whether a topic gets its first record.
func (n *topicNotes) addWritten(topic string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if slices.Contains(n.written, topic) {
		return false
	}
	n.written = append(n.written, topic)
	return true
}

func (n *topicNotes) set(in map[string]judge.Settings, topic string, s judge.Settings) {
	n.mu.Lock()
	defer n.mu.Unlock()
	in[topic] = s
}

func (n *topicNotes) snapshot() (written []string, atFirstRecord, requested map[string]judge.Settings) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.written), maps.Clone(n.atFirstRecord), maps.Clone(n.requested)
}

// settingsOf returns the present settings of a topic. They are zero if it does not exist.
func settingsOf(c cluster.Cluster, topic string) (s judge.Settings) {
	for _, p := range c.Status().Partitions {
		if p.Topic == topic {
			s.Partitions++
			s.Replicas = min(cmp.Or(s.Replicas, len(p.Replicas)), len(p.Replicas))
		}
	}
	stage := engine.Of(c)
	s.MinISR = stage.MinISR(topic)
	s.HasOwnMinISR = stage.TopicOverrides([]string{topic})[topic]["min.insync.replicas"] != ""
	return s
}

// requestedSettings returns the settings of a CreateTopics request. Those that it leaves to the brokers are zero.
func requestedSettings(t kmsg.CreateTopicsRequestTopic) judge.Settings {
	s := judge.Settings{Replicas: max(0, int(t.ReplicationFactor))}
	if len(t.ReplicaAssignment) > 0 {
		s.Replicas = len(t.ReplicaAssignment[0].Replicas)
	}
	for _, config := range t.Configs {
		switch {
		case config.Value == nil:
		case config.Name == "min.insync.replicas":
			s.MinISR, _ = strconv.Atoi(*config.Value) // A broker would refuse anything else.
		case config.Name == "unclean.leader.election.enable":
			s.Unclean, _ = strconv.ParseBool(*config.Value)
		}
	}
	return s
}

// aliases returns those of the topics that have got records so far.
func (r *Run) aliases() map[string]string {
	if r.Baseline.Aliases.Empty() {
		return nil
	}
	written, _, _ := r.topics.snapshot()
	return r.Baseline.Aliases.Match(written)
}

// target returns that of the scenario, with the name that its topic has in this run, as soon as that is known.
func (r *Run) target() accident.Target {
	target := r.Scenario.Target
	for topic, known := range r.aliases() {
		if known == r.Scenario.Topic {
			target.Topic = topic
		}
	}
	return target
}

// nameOf returns the alias of a topic, or its name if it has none.
func (r *Run) nameOf(topic string) string {
	written, _, _ := r.topics.snapshot()
	return cmp.Or(r.Baseline.Aliases.Match(distinct(written, []string{topic}))[topic], topic)
}

// needs reports whether the program uses a topic without faults, or a coordinator may. Any run may use an ignored topic.
func (r *Run) needs(topic string) bool {
	name := r.nameOf(topic)
	_, writes := r.Baseline.Replicas[name]
	return writes || r.Baseline.Reads[name] || r.Rules.Ignores(name) || strings.HasPrefix(name, "__")
}

// AddTopics adds what a test has done with its topics. A deleted topic has the settings that it had without faults.
// The verdict also covers an unsafe request and a scattered key that only the run without faults has shown.
func (r *Run) AddTopics(o *Observation) {
	stage := engine.Of(r.Cluster)
	written, atFirstRecord, requested := r.topics.snapshot()
	if r.Rules.Strict {
		for _, topic := range stage.UnknownTopics(context.Background()) {
			o.UnknownTopics = append(o.UnknownTopics, topic.Name)
		}
	}
	existing := r.Cluster.Topics()
	o.Topics = distinct(written, existing, o.Sent, o.UnknownTopics, r.provided)
	o.AtFirstRecord = atFirstRecord
	for _, topic := range written {
		if o.Trace.Reads[topic] && o.Trace.Written(topic) > 0 && !r.Rules.Ignores(topic) {
			o.ReadBack = append(o.ReadBack, topic)
		}
	}
	aliases := r.Baseline.Aliases.Match(o.Topics)

	o.Sends = map[string]judge.Sends{}
	for _, topic := range o.Sent {
		s := judge.Sends{Results: stage.Owner().SendResults(topic), Settings: settingsOf(r.Cluster, topic)}
		usual := r.Baseline.Sends[cmp.Or(aliases[topic], topic)]
		s.Requested = cmp.Or(requested[topic], usual.Requested)
		s.SpreadKey = cmp.Or(s.SpreadKey, usual.SpreadKey)
		if s.Deleted = slices.Contains(written, topic) && !slices.Contains(existing, topic); s.Deleted {
			s.Settings = cmp.Or(atFirstRecord[topic], usual.Settings)
			o.Layouts[topic] = Layout{Partitions: s.Partitions, Replicas: s.Replicas}
		}
		o.Sends[topic] = s
	}
	o.Rename(aliases, r.Rules)
}

// distinct joins lists, and keeps the first of equal elements.
func distinct(lists ...[]string) (all []string) {
	for _, s := range slices.Concat(lists...) {
		if !slices.Contains(all, s) {
			all = append(all, s)
		}
	}
	return all
}

// Rename gives topics their aliases, as far as plans and verdicts use their names. It leaves ignored topics out of Sends.
// It replaces maps and slices, because each plan renames another shallow copy of the same observation.
func (o *Observation) Rename(aliases map[string]string, rules judge.Rules) {
	name := func(topic string) string { return cmp.Or(aliases[topic], topic) }
	target := func(t accident.Target) accident.Target {
		t.Topic = name(t.Topic)
		return t
	}
	o.Names = alias.Names{}
	for topic, known := range aliases {
		o.Names[known] = topic
	}
	o.Topics = lists.Map(o.Topics, name)
	o.ReadBack = lists.Map(o.ReadBack, name)
	o.UnknownTopics = lists.Map(o.UnknownTopics, name)
	o.Sent = lists.Map(o.Sent, name)
	o.Sends = rekey(o.Sends, name)
	o.Outputs = rekey(o.Outputs, name)
	o.Sources = rekey(o.Sources, name)
	o.Layouts = rekey(o.Layouts, name)
	o.AtFirstRecord = rekey(o.AtFirstRecord, name)
	o.Trace.Reads = rekey(o.Trace.Reads, name)
	o.Trace.Seen = rekey(o.Trace.Seen, target)
	o.Trace.Workload = rekey(o.Trace.Workload, target)
	o.Trace.Batches = rekey(o.Trace.Batches, target)
	o.Audit = *withTopics(o.Audit, name)
	maps.DeleteFunc(o.Sends, func(topic string, _ judge.Sends) bool { return rules.Ignores(topic) })
}

// withTopics returns a copy of an audit whose findings have other names for their topics.
func withTopics(a audit.Report, name func(topic string) string) *audit.Report {
	a.Findings = slices.Clone(a.Findings)
	for i := range a.Findings {
		a.Findings[i].Topic = name(a.Findings[i].Topic)
	}
	return &a
}

func rekey[M ~map[K]V, K comparable, V any](m M, key func(K) K) M {
	renamed := M{}
	for k, v := range m {
		renamed[key(k)] = v
	}
	return renamed
}
