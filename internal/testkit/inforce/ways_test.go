package inforce

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/protocol/configs"
)

// A way starts a cell's cluster, and sets the probe's value or takes it back.
type way struct {
	name    string
	inForce bool
	set     func(*cell)
}

// A place is where a running cluster keeps a config.
type place struct {
	kind             kmsg.ConfigResourceType
	resource, config string
}

// These are values of probe.except.
var (
	// oneBroker is for configs that the controller or the follower reads.
	oneBroker = []string{"broker"}
	// paddedChanges is for configs that the controller reads, because Kafka's trims only static ones.
	paddedChanges = []string{"topic, padded", "cluster, padded"}
	// refusedWithELR are the changes of min.insync.replicas that eligible leader replicas rule out.
	refusedWithELR = []string{"broker", "cluster, deleted"}
)

func (p probe) ways() []way {
	all := []way{{"default", false, func(c *cell) { c.start() }}}
	if p.topic != "" {
		at := place{kmsg.ConfigResourceTypeTopic, topic, p.topic}
		all = slices.Concat(all, p.topicWays(), p.dynamicWays("topic", at))
	}
	if p.broker != "" {
		all = append(all, p.staticWays()...)
	}
	if p.broker != "" && configs.Lookup(configs.Broker, p.broker).Update == configs.ClusterWide {
		all = slices.Concat(all,
			p.dynamicWays("broker", place{kmsg.ConfigResourceTypeBroker, "0", p.broker}),
			p.dynamicWays("cluster", place{kmsg.ConfigResourceTypeBroker, "", p.broker}))
	}
	return slices.DeleteFunc(all, func(w way) bool {
		return slices.ContainsFunc(p.except, func(prefix string) bool { return strings.HasPrefix(w.name, prefix) })
	})
}

func (p probe) staticWays() []way {
	static := minikafka.Config(p.broker, p.value)
	return []way{
		{"static", true, func(c *cell) { c.start(static) }},
		{"static, Kafka's timings", true, func(c *cell) {
			c.kafkaTimings = true
			c.start(static)
		}},
		{"static, padded", true, func(c *cell) { c.start(minikafka.Config(p.broker, p.value+" ")) }},
		{"static, at the second start", true, func(c *cell) {
			c.dataDir = c.t.TempDir()
			c.start()
			c.reopen(static)
		}},
		{"broker, static", true, func(c *cell) { c.start(minikafka.BrokerConfig(0, p.broker, p.value)) }},
	}
}

func (p probe) topicWays() []way {
	create := func(c *cell) {
		c.topicOptions = []minikafka.TopicOption{minikafka.TopicConfig(p.topic, p.value)}
		c.start()
	}
	return []way{
		{"topic, created", true, create},
		{"topic, created again without it", false, func(c *cell) {
			create(c)
			c.use()
			c.DeleteTopic(topic)
			c.CreateTopic(topic, 1, c.assignment())
		}},
		{"topic, AlterConfigs", true, func(c *cell) {
			c.start()
			q := &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
				Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: p.topic, Value: &p.value}},
			}}}
			c.succeeds(c.ask(0, q).(*kmsg.AlterConfigsResponse).Resources[0].ErrorCode)
		}},
	}
}

func (p probe) dynamicWays(level string, at place) []way {
	setAfterRecord := func(c *cell) {
		c.start()
		c.put("first")
		c.alter(0, at, &p.value)
	}
	return append(p.waysOverStatic(level, at), []way{
		{level + ", before any record", true, func(c *cell) {
			c.start()
			c.alter(0, at, &p.value)
		}},
		{level + ", after a record", true, setAfterRecord},
		{level + ", at rest with Kafka's timings", true, func(c *cell) {
			c.kafkaTimings = true
			c.start()
			c.put("first")
			c.rest()
			c.alter(0, at, &p.value)
		}},
		{level + ", padded", true, func(c *cell) {
			c.start()
			c.alter(0, at, kmsg.StringPtr(p.value+" "))
		}},
		{level + ", deleted", false, func(c *cell) {
			setAfterRecord(c)
			c.use()
			c.alter(0, at, nil)
		}},
		{level + ", before the second start", true, func(c *cell) {
			c.dataDir = c.t.TempDir()
			setAfterRecord(c)
			c.reopen()
		}},
		{level + ", around a crash", true, func(c *cell) {
			if level == "broker" { // Only a running broker takes its own configs.
				setAfterRecord(c)
				c.Broker(0).Crash()
			} else {
				c.start(minikafka.Brokers(max(p.replicas, 2)))
				c.put("first")
				c.Broker(0).Crash()
				c.alter(1, at, &p.value)
			}
			c.Broker(0).Restart()
			c.leadAgain()
		}},
	}...)
}

// waysOverStatic hide a static value with a dynamic one.
func (p probe) waysOverStatic(level string, at place) []way {
	if p.broker == "" {
		return nil
	}
	hide := func(c *cell) {
		c.start(minikafka.Config(p.broker, p.value))
		c.alter(0, at, &p.other)
		c.use()
	}
	return []way{
		{level + ", over a static value", false, hide},
		{level + ", deleted over a static value", true, func(c *cell) {
			hide(c)
			c.alter(0, at, nil)
		}},
	}
}
