package election

import (
	"maps"
	"strconv"
	"strings"

	"github.com/minikafka/minikafka/internal/base/release"
)

// The configs that the controller reads itself.
const (
	minISRConfig        = "min.insync.replicas"
	uncleanConfig       = "unclean.leader.election.enable"
	numPartitionsConfig = "num.partitions"
	defaultRFConfig     = "default.replication.factor"
	deleteTopicConfig   = "delete.topic.enable"
)

// validateTopic checks a topic's configs by the rules of the release in the active controller's claim. So a stored command
// keeps its effect if the cluster is started as another release.
func (e *edit) validateTopic(configs map[string]string) error {
	return e.configRules.ForRelease(e.Static[release.StaticConfig]).ValidateTopic(configs)
}

// static is the value of a static broker config, or its default.
func (e *edit) static(name string) string {
	if v, ok := e.Static[name]; ok {
		return e.trimmed(v)
	}
	return e.configRules.Default(name)
}

// trimmed removes the white space around a value, which is stored as it was given.
func (e *edit) trimmed(value string) string {
	if e.Revision < revisionTrimmed {
		return value
	}
	return strings.TrimSpace(value)
}

// parseValidInt parses a value that was validated before.
func parseValidInt(s string) int {
	n, _ := strconv.Atoi(s)
	return n
}

// topicConfig is the value of a config for a topic: the topic's own, else the
// dynamic default of the cluster, else the static one
// (ConfigurationControlManager.getTopicConfig).
func (e *edit) topicConfig(t *Topic, name string) string {
	if v, ok := t.Configs[name]; ok {
		return e.trimmed(v)
	}
	if v, ok := e.ClusterConfigs[name]; ok {
		return e.trimmed(v)
	}
	return e.static(name)
}

func (e *edit) uncleanAllowed(t *Topic) bool {
	return len(e.Starting) == 0 && strings.EqualFold(e.topicConfig(t, uncleanConfig), "true")
}

// overrides are the dynamic configs of a resource.
func (e *edit) overrides(r ConfigResource) map[string]string {
	switch {
	case r.Named.Kind != 0:
		return e.NamedConfigs[r.Named]
	case r.IsBroker && r.Broker < 0:
		return e.ClusterConfigs
	case r.IsBroker:
		return e.BrokerConfigs[r.Broker]
	case e.Topics.Get(r.Topic) != nil:
		return e.Topics.Get(r.Topic).Configs
	}
	return nil
}

// setOverrides replaces the dynamic configs of a resource.
func (e *edit) setOverrides(r ConfigResource, configs map[string]string) {
	e.changed = true
	switch {
	case r.Named.Kind != 0:
		e.NamedConfigs[r.Named] = configs
		maps.DeleteFunc(e.NamedConfigs, empty)
	case r.IsBroker && r.Broker < 0:
		e.ClusterConfigs = configs
	case r.IsBroker:
		e.BrokerConfigs[r.Broker] = configs
		maps.DeleteFunc(e.BrokerConfigs, empty)
	default:
		t := *e.Topics.Get(r.Topic)
		t.Configs = configs
		e.setTopic(&t)
	}
}

func empty[K any](_ K, configs map[string]string) bool { return len(configs) == 0 }

// clearELR forgets the eligible replicas of a topic, or of all topics if the resource
// is a broker, because min.insync.replicas has changed. The next change of a partition
// computes them again (createClearElrRecordsAsNeeded).
func (e *edit) clearELR(r ConfigResource) {
	e.eachPartition(func(p *Partition) bool { return len(p.ELR) > 0 || len(p.LastKnownELR) > 0 },
		func(t *Topic, i int, p *Partition) {
			if r.IsBroker || t.Name == r.Topic {
				next := *p
				next.ELR, next.LastKnownELR = nil, nil
				next.PartitionEpoch++
				e.setPartition(t.ID, i, &next)
			}
		})
}
