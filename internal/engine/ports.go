package engine

import (
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/ports"
	"github.com/minikafka/minikafka/internal/protocol/network"
	"github.com/minikafka/minikafka/server/cluster"
)

// HasFixedPorts reports whether the user has chosen the ports of a cluster, so that all runs use the same ones.
func HasFixedPorts(o cluster.Options) bool {
	all := slices.Clone(o.Listen)
	for _, l := range o.Listeners {
		all = append(all, l.Listen...)
	}
	return slices.ContainsFunc(all, func(address string) bool { return !strings.HasSuffix(address, ":0") })
}

// RetirePorts keeps a client that a test has left behind from reaching a later cluster. Call it when the test's cluster is closed.
func RetirePorts(o cluster.Options, addresses []string) {
	usesTCP := o.Network == nil && !network.InBubble()
	if usesTCP && len(o.Advertise) == 0 && !HasFixedPorts(o) {
		ports.Retire(addresses)
	}
}
