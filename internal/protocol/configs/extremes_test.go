package configs_test

import (
	"fmt"
	"maps"
	"math"
	"strconv"
	"testing"
	"testing/synctest"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/cluster"
)

// TestExtremeValues runs a small workload with each numeric config of the catalogue at its
// smallest and its largest legal value. Records, tombstones and offsets must still be there,
// unless the value asks for something else.
func TestExtremeValues(t *testing.T) {
	t.Parallel()
	for _, c := range numericConfigs(t) {
		for end, bound := range typeBounds(c.Type) {
			t.Run(fmt.Sprintf("%s/%s", c.Name, end), func(t *testing.T) {
				t.Parallel()
				seed.SkipOutsideSample(t)
				s := setting{c, extreme(t, c, bound)}
				synctest.Test(t, func(t *testing.T) {
					got := runWorkload(t, s)
					want := intendedEffects[c.Name+"/"+end]
					if got != want {
						t.Errorf("with %s=%d the workload reports %q, want %q", c.Name, s.value, got, want)
					}
				})
			})
		}
	}
}

// intendedEffects are the extreme values that ask for a loss or a refusal, with the first thing
// that the workload notices.
var intendedEffects = map[string]string{
	"delete.retention.ms/min":             "the tombstone is gone",
	"log.cleaner.delete.retention.ms/min": "the tombstone is gone",
	"max.message.bytes/min":               "Produce: MESSAGE_TOO_LARGE",
	"message.max.bytes/min":               "Produce: MESSAGE_TOO_LARGE",
	"max.connections/min":                 "no response",
	"socket.request.max.bytes/min":        "no response",
	"offset.metadata.max.bytes/min":       "OffsetCommit: OFFSET_METADATA_TOO_LARGE",
	// The commit lingers for longer than offsets.commit.timeout.ms.
	"group.coordinator.append.linger.ms/max": "OffsetCommit: COORDINATOR_NOT_AVAILABLE",
	// The controller refuses to create such an internal topic.
	"offsets.topic.num.partitions/max":             noCoordinator,
	"offsets.topic.replication.factor/max":         noCoordinator,
	"offsets.topic.segment.bytes/min":              noCoordinator,
	"transaction.state.log.num.partitions/max":     noCoordinator,
	"transaction.state.log.replication.factor/max": noCoordinator,
	"transaction.state.log.segment.bytes/min":      noCoordinator,
}

const noCoordinator = "FindCoordinator: COORDINATOR_NOT_AVAILABLE"

// numericConfigs returns the numeric configs that have an effect. The catalogue does not mark
// all internal ones, so those count if the code reads them.
func numericConfigs(t *testing.T) []*configs.Config {
	t.Helper()
	var all []*configs.Config
	for _, c := range wholeCatalogue(t) {
		isNodeID := c.Name == "broker.id" || c.Name == "node.id" // Options set these, not configs.
		if c.Effect && !isNodeID && typeBounds(c.Type) != nil {
			all = append(all, c)
		}
	}
	return all
}

// typeBounds returns the smallest and largest value of a type, or nil if it is not numeric.
func typeBounds(t configs.Type) map[string]int64 {
	switch t {
	case configs.Short:
		return map[string]int64{"min": math.MinInt16, "max": math.MaxInt16}
	case configs.Int, configs.Double: // The doubles are ratios from 0 to 1.
		return map[string]int64{"min": math.MinInt32, "max": math.MaxInt32}
	case configs.Long:
		return map[string]int64{"min": math.MinInt64, "max": math.MaxInt64}
	default:
		return nil
	}
}

// extreme returns the legal value that is nearest to a bound of the config's type.
func extreme(t *testing.T, c *configs.Config, bound int64) int64 {
	t.Helper()
	if (setting{c, bound}).check() == nil {
		return bound
	}
	legal := int64(1) // for ratios, and for configs without a default
	if c.Default != nil && c.Type != configs.Double {
		legal, _ = strconv.ParseInt(*c.Default, 10, 64)
	}
	if err := (setting{c, legal}).check(); err != nil {
		t.Fatalf("the search has no legal value to start from: %v", err)
	}
	illegal := bound
	for {
		middle := (legal & illegal) + (legal^illegal)>>1 // their mean, without overflow
		if middle == legal || middle == illegal {
			return legal
		}
		if (setting{c, middle}).check() == nil {
			legal = middle
		} else {
			illegal = middle
		}
	}
}

// setting is a config with a value.
type setting struct {
	config *configs.Config
	value  int64
}

// in returns the setting as the configs of a scope: none unless it is the config's scope.
func (s setting) in(scope configs.Scope) map[string]string {
	if s.config.Scope != scope {
		return map[string]string{}
	}
	return map[string]string{s.config.Name: strconv.FormatInt(s.value, 10)}
}

// check returns the error with which a cluster refuses the setting.
func (s setting) check() error {
	switch s.config.Scope {
	case configs.Topic:
		return configs.Rules{}.ValidateTopic(s.in(configs.Topic))
	case configs.Group:
		return configs.BrokerValues{Static: cluster.FastTimings().Configs}.ValidateGroup(s.in(configs.Group))
	default:
		if err := (configs.Rules{}).CheckStatic(s.in(configs.Broker)); err != nil {
			return err // much quicker than the check of all options
		}
		_, _, err := mini.Properties(s.options())
		return err
	}
}

// options describe a cluster with the setting, whose periodic tasks run once in each round of the workload.
func (s setting) options() cluster.Options {
	o := cluster.NewOptions()
	o.Brokers = 2
	o.CheckInvariants = true
	interval := strconv.FormatInt(round.Milliseconds(), 10)
	o.Configs = map[string]string{
		"log.cleaner.backoff.ms":                       interval,
		"log.retention.check.interval.ms":              interval,
		"offsets.retention.check.interval.ms":          interval,
		"producer.id.expiration.check.interval.ms":     interval,
		"log.cleaner.min.cleanable.ratio":              "0",
		"offsets.topic.num.partitions":                 "1",
		"transaction.state.log.num.partitions":         "1",
		"share.coordinator.state.topic.num.partitions": "1",
	}
	if s.config.Name != "log.roll.hours" { // log.roll.ms would hide it.
		o.Configs["log.roll.ms"] = "100"
	}
	maps.Copy(o.Configs, s.in(configs.Broker))
	compacted := s.in(configs.Topic)
	compacted["cleanup.policy"] = "compact"
	onBoth := map[int32][]int32{0: {0, 1}}
	o.Topics = []cluster.Topic{
		{Name: "plain", Partitions: 1, Replicas: onBoth, Configs: s.in(configs.Topic)},
		{Name: "compacted", Partitions: 1, Replicas: onBoth, Configs: compacted},
	}
	return o
}
