package mini

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

// applyTopicConfigs gives stored topics the configs that the options name anew, and records the options for the next start.
// It runs before the brokers start, so that retention never sees the old values.
func (c *Cluster) applyTopicConfigs(ctx context.Context) error {
	stored := c.stored()
	var changes []election.ResourceChange
	for _, t := range c.layout.topics {
		if changed := stored.changedConfigs(t); len(changed) > 0 {
			changes = append(changes, election.ResourceChange{Resource: election.ConfigResource{Topic: t.Name}, Changes: changed})
		}
	}
	if err := c.alterAtStart(ctx, changes...); err != nil {
		return fmt.Errorf("minikafka: change the configs of stored topics: %w", err)
	}
	stored.data.LastStart.Topics = c.layout.namedConfigs() // The changes stay even if a broker then cannot start.
	return stored.data.SaveLastStart()
}

// namedConfigs returns the configs of the options' topics.
func (l *layout) namedConfigs() map[string]map[string]string {
	named := map[string]map[string]string{}
	for _, t := range l.topics {
		named[t.Name] = t.Configs
	}
	return named
}

// changedConfigs returns the configs of a stored topic to which the last start gave another value, or none. The others
// stay, because a client may have changed them since. Invalid ones get a warning later.
func (s storedCluster) changedConfigs(t cluster.Topic) (changes []election.ConfigChange) {
	stored := s.data.Image.Topics.Get(t.Name)
	if stored == nil {
		return nil
	}
	last := s.data.LastStart.Topics
	for _, name := range slices.Sorted(maps.Keys(t.Configs)) {
		value := t.Configs[name]
		before, wasNamed := last[t.Name][name]
		config := configs.Rules{Release: s.layout.release.Name}.Lookup(configs.Topic, name)
		switch {
		case wasNamed && before == value:
		case config == nil || !isValid(config, value):
		case last == nil && s.mayDelete(stored, name, value):
		default:
			changes = append(changes, election.ConfigChange{Name: name, Op: election.OpSet, Value: &value})
		}
	}
	return changes
}

// aboutDeletion matches the topic configs that have a say in which records are deleted, and when.
var aboutDeletion = regexp.MustCompile(`retention|cleanup|compaction|cleanable|segment|unclean`)

// mayDelete reports whether a config could make a topic lose records that it would otherwise keep.
func (s storedCluster) mayDelete(t *election.Topic, name, value string) bool {
	if name != "retention.ms" && name != "retention.bytes" {
		return aboutDeletion.MatchString(name)
	}
	asked, _ := strconv.ParseInt(value, 10, 64)
	return asked >= 0 && slices.ContainsFunc(s.layout.brokers, func(b broker.Config) bool {
		m := s.data.Image
		values := configs.BrokerValues{Own: m.BrokerConfigs[b.ID], Cluster: m.ClusterConfigs, Static: b.Static, Release: s.layout.release.Name}
		actual, _ := strconv.ParseInt(values.Topic(t.Configs).Value(name), 10, 64)
		return actual < 0 || asked < actual
	})
}
