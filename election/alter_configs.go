package election

import (
	"maps"
	"slices"
	"strings"
)

// apply changes configs (ConfigurationControlManager).
func (c *AlterConfigs) apply(e *edit) (any, error) {
	if c.ValidateOnly {
		e = e.fork()
	}
	count := map[ConfigResource]int{}
	for _, r := range c.Resources {
		count[r.Resource]++
	}
	results := make([]error, len(c.Resources))
	for i, r := range c.Resources {
		if count[r.Resource] > 1 {
			results[i] = fail(ErrInvalidRequest, "Each resource must appear at most once.")
			continue
		}
		results[i] = e.alterConfigs(r.Resource, r.Changes, c.Replace)
	}
	return results, nil
}

func (e *edit) alterConfigs(r ConfigResource, changes []ConfigChange, replace bool) error {
	old := e.overrides(r)
	next := map[string]string{}
	if !replace {
		next = cloned(old)
	}
	named := map[string]bool{}
	for _, ch := range changes {
		if named[ch.Name] {
			return fail(ErrInvalidRequest, "Error due to duplicate config keys")
		}
		named[ch.Name] = true
		if err := e.alterConfig(next, ch); err != nil {
			return err
		}
	}
	if r.IsBroker && e.elrOn() {
		if err := validMinISR(r.Broker, next, named[minISRConfig]); err != nil {
			return err
		}
	}
	if err := e.validOverrides(r, next); err != nil {
		return err
	}
	if r.IsBroker || !maps.Equal(old, next) {
		e.setOverrides(r, next)
	}
	// Kafka writes a broker's config even if its value stays the same.
	if e.elrOn() && (old[minISRConfig] != next[minISRConfig] || (r.IsBroker && named[minISRConfig])) {
		e.clearELR(r)
	}
	return nil
}

// alterConfig makes one change to configs.
func (e *edit) alterConfig(configs map[string]string, ch ConfigChange) error {
	switch {
	case ch.Op == OpDelete:
		delete(configs, ch.Name)
	case ch.Value == nil:
		return fail(ErrInvalidRequest, "Null value not supported for :%s", ch.Name)
	case ch.Op == OpSet:
		configs[ch.Name] = *ch.Value
	case !e.configRules.IsList(ch.Name):
		op := map[ConfigOp]string{OpAppend: "APPEND", OpSubtract: "SUBTRACT"}[ch.Op]
		return fail(ErrInvalidConfig, "Can't %s to key %s because its type is not LIST.", op, ch.Name)
	default:
		configs[ch.Name] = e.alterList(configs, ch)
	}
	return nil
}

// alterList appends to a list or subtracts from it. A list that is not set starts as
// the default.
func (e *edit) alterList(configs map[string]string, ch ConfigChange) string {
	now, ok := configs[ch.Name]
	if !ok {
		now = e.configRules.Default(ch.Name)
	}
	list := slices.DeleteFunc(strings.Split(now, ","), func(s string) bool { return s == "" })
	for v := range strings.SplitSeq(*ch.Value, ",") {
		i := slices.Index(list, v)
		switch {
		case ch.Op == OpAppend && i < 0:
			list = append(list, v)
		case ch.Op == OpSubtract && i >= 0:
			list = slices.Delete(list, i, i+1)
		}
	}
	return strings.Join(list, ",")
}

// validOverrides checks the new dynamic configs of a resource.
func (e *edit) validOverrides(r ConfigResource, configs map[string]string) error {
	switch {
	case r.Named.Kind != 0:
		return nil
	case r.IsBroker:
		if err := e.configRules.ValidateBroker(configs); err != nil {
			return err
		}
		if r.Broker >= 0 && e.Brokers[r.Broker] == nil {
			return fail(ErrBrokerNotRegistered, "No node with id %d found.", r.Broker)
		}
		return nil
	}
	if err := ValidateTopicName(r.Topic); err != nil {
		return err
	}
	if err := e.validateTopic(configs); err != nil {
		return err
	}
	if e.Topics.Get(r.Topic) == nil {
		return fail(ErrUnknownTopicOrPartition, "The topic '%s' does not exist.", r.Topic)
	}
	return nil
}

// validMinISR checks a change of broker configs while ELR is on: the cluster then has a
// min.insync.replicas, and no single broker does (isDisallowedBrokerMinIsrTransition,
// isDisallowedClusterMinIsrTransition).
func validMinISR(broker int32, next map[string]string, named bool) error {
	_, has := next[minISRConfig]
	switch {
	case broker >= 0 && named:
		return fail(ErrInvalidConfig, "Broker-level %s cannot be altered while ELR is enabled.", minISRConfig)
	case broker < 0 && !has:
		return fail(ErrInvalidConfig, "Cluster-level %s cannot be removed while ELR is enabled.", minISRConfig)
	}
	return nil
}
