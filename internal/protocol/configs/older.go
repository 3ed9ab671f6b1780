package configs

import (
	_ "embed"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/release"
)

// olderConfig is a config as the releases before another one define it.
type olderConfig struct {
	*Config
	before string
}

//go:embed older.tsv
var olderText string

// olderConfigs reads the table once.
var olderConfigs = sync.OnceValue(func() map[key]olderConfig {
	all := map[key]olderConfig{}
	for line := range strings.Lines(olderText) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		before, definition, _ := strings.Cut(strings.TrimRight(line, "\n"), "\t")
		c := parseConfig(definition)
		all[key{c.Scope, c.Name}] = olderConfig{c, before}
	}
	return all
})

// Lookup finds a config as the release defines it, or nil.
func (r Rules) Lookup(s Scope, name string) *Config {
	if c, differs := olderConfigs()[key{s, name}]; differs && release.Before(r.Release, c.before) {
		return c.Config
	}
	return Lookup(s, name)
}

// All is like the function [All], for the release.
func (r Rules) All(s Scope) []*Config {
	all := All(s)
	for k, c := range olderConfigs() {
		if k.scope == s && release.Before(r.Release, c.before) {
			all = slices.DeleteFunc(all, func(latest *Config) bool { return latest.Name == c.Name })
			all = append(all, c.Config)
		}
	}
	slices.SortFunc(all, byName)
	return all
}

// ForRelease returns the rules of another release. The controller asks for those that were in force when a command was stored.
func (Rules) ForRelease(name string) election.ConfigRules { return Rules{Release: name} }

func (b BrokerValues) rules() Rules { return Rules{Release: b.Release} }

// limitTimestamps applies the one limit that releases before 4.0 have for both directions
// (LogConfig.getMessageTimestampBeforeMaxMs).
func (t TopicValues) limitTimestamps(s *TopicSettings) {
	const difference = "message.timestamp.difference.max.ms"
	if t.broker.rules().Lookup(Topic, difference) == nil {
		return
	}
	for _, limit := range []*int64{&s.MessageTimestampBeforeMaxMs, &s.MessageTimestampAfterMaxMs} {
		if *limit == math.MaxInt64 {
			*limit = t.Int(difference)
		}
	}
}
