package configs

import (
	"maps"
	"slices"
	"strings"
)

// Entry is a config as DescribeConfigs answers it.
type Entry struct {
	Name      string
	Value     *string // nil: null, or sensitive
	Source    Source
	ReadOnly  bool
	Sensitive bool
	Type      Type
	Synonyms  []Synonym // strongest first
	Doc       string    // what the config does, and whether it does so in minikafka
}

// Synonym is one place where an entry's value could come from.
type Synonym struct {
	Name   string
	Value  *string
	Source Source
}

// DescribeTopic describes a topic's configs, sorted by name
// (ConfigHelper.createTopicConfigEntry).
func (b BrokerValues) DescribeTopic(overrides map[string]string) []Entry {
	return b.describe(Topic, FromTopic, overrides)
}

// DescribeGroup describes a group's configs, sorted by name
// (ConfigHelper.createGroupConfigEntry).
func (b BrokerValues) DescribeGroup(overrides map[string]string) []Entry {
	return b.describe(Group, FromGroup, overrides)
}

func (b BrokerValues) describe(s Scope, source Source, overrides map[string]string) []Entry {
	var entries []Entry
	for _, c := range b.listed(s, overrides) {
		v, _ := b.resolve(c, layer{overrides, source})
		e := c.entry(&v)
		if _, ok := overrides[c.Name]; ok {
			e.Synonyms = append(e.Synonyms, Synonym{c.Name, &v, source})
		}
		if c.Broker != "" {
			e.Synonyms = append(e.Synonyms, b.brokerSynonyms(c.Broker, c.Sensitive())...)
		} else if s == Group {
			e.Synonyms = append(e.Synonyms, Synonym{c.Name, c.Default, FromDefault})
		}
		entries = append(entries, e.fromSynonyms())
	}
	return entries
}

// CreatedTopic describes the configs of a topic that was just created, sorted by name:
// without synonyms, and with sources that differ from DescribeTopic's
// (ConfigurationControlManager.computeEffectiveTopicConfigs).
func (b BrokerValues) CreatedTopic(overrides map[string]string) []Entry {
	var entries []Entry
	for _, c := range b.listed(Topic, overrides) {
		value, source := b.resolve(c, layer{overrides, FromTopic})
		e := c.entry(&value)
		e.Source = source
		entries = append(entries, e)
	}
	return entries
}

// DescribeBroker describes all configs of one broker, sorted by name: those that Kafka
// knows, and unknown ones that are set (ConfigHelper.createBrokerConfigEntry).
func (b BrokerValues) DescribeBroker() []Entry {
	var entries []Entry
	for _, c := range b.rules().All(Broker) {
		var value *string
		if v, ok := b.Value(c.Name); ok {
			value = &v
		}
		e := c.entry(value)
		e.Synonyms = b.brokerSynonyms(c.Name, c.Sensitive())
		entries = append(entries, e.fromSynonyms())
	}
	set := map[string]string{}
	for _, l := range b.layers() {
		maps.Copy(set, l.set)
	}
	for name := range set {
		if c := b.rules().Lookup(Broker, name); c == nil || c.Internal {
			entries = append(entries, b.setEntry(name))
		}
	}
	slices.SortFunc(entries, func(x, y Entry) int { return strings.Compare(x.Name, y.Name) })
	return entries
}

// DescribeCluster describes the dynamic configs that are set for all brokers, sorted by
// name.
func (b BrokerValues) DescribeCluster() []Entry {
	var entries []Entry
	for _, name := range slices.Sorted(maps.Keys(b.Cluster)) {
		e := BrokerValues{Cluster: b.Cluster, Release: b.Release}.setEntry(name)
		e.Synonyms = slices.DeleteFunc(e.Synonyms, func(s Synonym) bool { return s.Source != FromCluster })
		entries = append(entries, e)
	}
	return entries
}

// listed returns the configs of a scope that are described, sorted by name: internal
// ones only if they are set (ConfigHelper.allConfigs).
func (b BrokerValues) listed(s Scope, set map[string]string) []*Config {
	all := b.rules().All(s)
	for name := range set {
		if c := Lookup(s, name); c != nil && c.Internal {
			all = append(all, c)
		}
	}
	slices.SortFunc(all, byName)
	return all
}

func (c *Config) entry(value *string) Entry {
	e := Entry{
		Name: c.Name, Value: value, Type: c.Type, Sensitive: c.Sensitive(),
		ReadOnly: c.Scope == Broker && c.Update == ReadOnly,
		Source:   FromDefault, Doc: c.Doc,
	}
	if !c.Effect {
		e.Doc += " It has no effect in minikafka."
	}
	if e.Sensitive {
		e.Value = nil
	}
	return e
}

// setEntry describes a config that is set. Values of unknown configs are sensitive
// (KafkaConfig.maybeSensitive).
func (b BrokerValues) setEntry(name string) Entry {
	e := Entry{Name: name, Sensitive: true, ReadOnly: true}
	base, ofListener := listenerConfig(name)
	if c := b.rules().Lookup(Broker, base); c != nil && !ofListener {
		if e = c.entry(nil); c.Internal {
			e.Doc = ""
		}
	} else if c != nil {
		e.Type, e.Sensitive = c.Type, c.Sensitive()
	}
	e.Synonyms = b.brokerSynonyms(name, e.Sensitive)
	e.Value = e.Synonyms[0].Value
	return e.fromSynonyms()
}

// fromSynonyms makes the first synonym's source the entry's.
func (e Entry) fromSynonyms() Entry {
	if len(e.Synonyms) > 0 {
		e.Source = e.Synonyms[0].Source
	}
	return e
}

// brokerSynonyms returns the places that set a broker config, with the values as they
// were written, from the first that uses the config's own name (ConfigHelper.configSynonyms).
func (b BrokerValues) brokerSynonyms(name string, sensitive bool) []Synonym {
	names := synonyms(name)
	if base, ok := listenerConfig(name); ok {
		names = append(names, synonym{base, 0})
	}
	var all []Synonym
	add := func(name string, value *string, from Source) {
		if sensitive {
			value = nil
		}
		all = append(all, Synonym{name, value, from})
	}
	for _, l := range b.layers() {
		for _, s := range names {
			if v, ok := l.set[s.name]; ok {
				add(s.name, &v, l.source)
			}
		}
	}
	for _, s := range names {
		if c := b.rules().Lookup(Broker, s.name); c != nil && c.Default != nil {
			add(s.name, c.Default, FromDefault)
		}
	}
	own := slices.IndexFunc(all, func(s Synonym) bool { return s.Name == name })
	if own < 0 {
		return nil
	}
	return all[own:]
}
