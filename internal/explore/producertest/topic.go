package producertest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/explore"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	minISR          = "min.insync.replicas"
	uncleanElection = "unclean.leader.election.enable"
	defaultReplicas = "default.replication.factor"
)

// declared returns the topic as the user has declared it, or else with only its name.
func declared(o cluster.Options, name string) cluster.Topic {
	if i := slices.IndexFunc(o.Topics, func(t cluster.Topic) bool { return t.Name == name }); i >= 0 {
		return o.Topics[i]
	}
	return cluster.Topic{Name: name}
}

func setsPartitions(topic cluster.Topic) bool { return topic.Partitions > 0 || topic.Replicas != nil }

// partitionsIn returns the number of partitions that the topic has in a run after the first.
func (x *tester) partitionsIn(j *job) int {
	if setsPartitions(declared(x.Cluster, x.Topic)) {
		return x.first.Sends[x.Topic].Partitions
	}
	return cmp.Or(j.Partitions, 1)
}

// Stage says which run is wanted of a [Host].
type Stage struct {
	// Name is that of the run, and Variant says why it is repeated, as in "/again".
	Name, Variant string
	// IsNeeded is set if other runs depend on this one.
	IsNeeded bool

	topic      string
	partitions int
}

// Complete adds the topic to the options of the run's cluster. What the user has not set is safe.
func (s Stage) Complete(o *cluster.Options) {
	topic := declared(*o, s.topic)
	if topic.Replicas == nil {
		usual, _ := strconv.Atoi(o.Configs[defaultReplicas]) // The cluster checks the value.
		topic.ReplicationFactor = cmp.Or(topic.ReplicationFactor, usual)
		topic.Partitions = cmp.Or(topic.Partitions, s.partitions, 1)
	}
	others := slices.DeleteFunc(slices.Clone(o.Topics), func(t cluster.Topic) bool { return t.Name == s.topic })
	o.Topics = append(others, topic)

	configs := map[string]string{minISR: "2"}
	maps.Copy(configs, o.Configs)
	o.Configs = configs
	explore.Tune(o)
}

// checkCluster refuses the options with which the runs cannot have clusters of their own.
func (t *Test) checkCluster() error {
	switch {
	case t.Topic == "":
		return errors.New("the name of the topic is missing")
	case t.Cluster.DataDir != "":
		return errors.New("each run needs a fresh cluster: leave out the data directory")
	case engine.HasFixedPorts(t.Cluster) || len(t.Cluster.Advertise) > 0:
		return errors.New("each run needs a cluster of its own: leave out the fixed ports and the advertised addresses")
	}
	return nil
}

// Setting is one of the topic's settings that the verdict depends on.
type Setting struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	// IsUsers is false if the user has not set it, so that it may be different in production.
	IsUsers bool `json:"yours"`
}

// settings returns those of the topic. actual are the ones that the first run has seen.
func (t *Test) settings(actual judge.Settings) []Setting {
	topic := declared(t.Cluster, t.Topic)
	config := func(name string) string {
		value := cmp.Or(topic.Configs[name], t.Cluster.ControllerConfigs[name], t.Cluster.Configs[name])
		for _, id := range slices.Sorted(maps.Keys(t.Cluster.BrokerConfigs)) {
			value = cmp.Or(value, t.Cluster.BrokerConfigs[id][name])
		}
		return value
	}
	partitions := Setting{"partitions", "1 to 6", false}
	if setsPartitions(topic) {
		partitions = Setting{"partitions", fmt.Sprint(actual.Partitions), true}
	}
	setsReplicas := topic.ReplicationFactor > 0 || topic.Replicas != nil || t.Cluster.Configs[defaultReplicas] != ""
	return []Setting{
		partitions,
		{"replication factor", fmt.Sprint(actual.Replicas), setsReplicas},
		{minISR, fmt.Sprint(actual.MinISR), config(minISR) != ""},
		{uncleanElection, cmp.Or(config(uncleanElection), "false"), config(uncleanElection) != ""},
	}
}

// describeSettings says who has chosen each setting.
func describeSettings(topic string, all []Setting) (lines []string) {
	list := func(isUsers bool) string {
		some := slices.DeleteFunc(slices.Clone(all), func(s Setting) bool { return s.IsUsers != isUsers })
		return strings.Join(lists.Map(some, func(s Setting) string { return s.Name + "=" + s.Value }), ", ")
	}
	if users := list(true); users != "" {
		lines = append(lines, fmt.Sprintf("Your settings of %s: %s.", topic, users))
	}
	if ours := list(false); ours != "" {
		lines = append(lines, fmt.Sprintf("Settings of %s that minikafka chose: %s. Compare them with production.", topic, ours))
	}
	return lines
}
