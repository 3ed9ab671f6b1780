package processes

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/escape"
)

// write puts the node's server.properties and the configuration of its log into its directory.
func (n *node) write(c *Cluster) error {
	props := map[string]string{
		"node.id":                             fmt.Sprint(n.id),
		"controller.quorum.bootstrap.servers": c.quorum,
		"controller.listener.names":           "CONTROLLER",
		"listener.security.protocol.map":      "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,REPLICATION:PLAINTEXT",
		"log.dirs":                            filepath.Join(n.dir, "data"),
		// The log cleaner reserves this much heap at once. The default of 128 MiB is for larger logs than a test's.
		"log.cleaner.dedupe.buffer.size": "16777216",
	}
	switch {
	case n.controller:
		props["process.roles"] = "controller"
		props["listeners"] = "CONTROLLER://" + n.inner
		props["advertised.listeners"] = "CONTROLLER://" + n.addr
	case c.config.Links:
		props["process.roles"] = "broker"
		props["listeners"] = "PLAINTEXT://" + n.addr + ",REPLICATION://" + n.inner
		props["advertised.listeners"] = "PLAINTEXT://" + n.addr + ",REPLICATION://" + n.peer
		props["inter.broker.listener.name"] = "REPLICATION"
	default:
		props["process.roles"] = "broker"
		props["listeners"] = "PLAINTEXT://" + n.addr
		props["advertised.listeners"] = "PLAINTEXT://" + n.addr
		props["inter.broker.listener.name"] = "PLAINTEXT"
	}
	if !n.controller {
		for name, addr := range n.more {
			props["listeners"] += "," + name + "://" + addr
			props["advertised.listeners"] += "," + name + "://" + addr
		}
	}
	for name, protocol := range c.config.Listeners {
		props["listener.security.protocol.map"] += "," + name + ":" + protocol
	}
	maps.Copy(props, c.config.Properties)
	maps.Copy(props, c.config.NodeProperties[n.id])
	var b strings.Builder
	for _, k := range slices.Sorted(maps.Keys(props)) {
		fmt.Fprintf(&b, "%s=%s\n", k, escape.Property(props[k]))
	}
	if err := os.MkdirAll(n.dir, 0o755); err != nil {
		return fmt.Errorf("processes: node %d: %w", n.id, err)
	}
	if err := os.WriteFile(n.file("server.properties"), []byte(b.String()), 0o600); err != nil {
		return fmt.Errorf("processes: node %d: %w", n.id, err)
	}
	return os.WriteFile(n.file("log4j2.properties"), []byte(logging), 0o644)
}

const logging = `status=ERROR
appender.out.type=Console
appender.out.name=OUT
appender.out.layout.type=PatternLayout
appender.out.layout.pattern=[%d] %p %m (%c)%n
rootLogger.level=INFO
rootLogger.appenderRefs=out
rootLogger.appenderRef.out.ref=OUT
`
