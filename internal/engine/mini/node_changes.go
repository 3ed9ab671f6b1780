package mini

import (
	"fmt"
	"net"
	"slices"
	"strconv"

	"github.com/minikafka/minikafka/internal/base/release"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

// RestartWith implements [cluster.Node].
func (n *Node) RestartWith(kafkaVersion, listen string) error {
	if kafkaVersion == "" && listen == "" {
		return n.Restart()
	}
	if n.IsController() {
		return fmt.Errorf("%w: %v has no Kafka version and no address: name a broker", cluster.ErrArgument, n)
	}
	return n.rejoin(func() error { return n.restartWith(kafkaVersion, listen) })
}

// restartWith starts the broker with the changes. The caller has the node's turn.
func (n *Node) restartWith(kafkaVersion, listen string) (err error) {
	if err := n.checkDown(); err != nil {
		return err
	}
	oldConfig, oldListeners := n.config, n.listeners
	config, listeners := oldConfig, slices.Clone(oldListeners)
	if kafkaVersion != "" {
		if config.Release, err = n.joinableRelease(kafkaVersion); err != nil {
			return err
		}
	}
	if listen != "" {
		if listeners[0], err = moved(listeners[0], listen); err != nil {
			return err
		}
		config.Listeners = slices.Concat(listeners[:1], config.Listeners[1:])
	}
	n.reconfigure(config, listeners)
	if err := n.restart(); err != nil {
		n.reconfigure(oldConfig, oldListeners)
		return err
	}
	n.cluster.stage.Note("restart", n.ID(), "speaks as Kafka %s at %s", config.Release.Name, n.Addr())
	return nil
}

// joinableRelease returns a release, unless its brokers could not join the cluster.
func (n *Node) joinableRelease(version string) (*release.Release, error) {
	r, err := release.Find(version)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", cluster.ErrArgument, err)
	}
	if tooNew := r.Unsupported(n.cluster.nodes.knownImage().Features); tooNew != "" {
		return nil, fmt.Errorf("%w: %v cannot return as Kafka %s, which does not support the cluster's feature levels (%s): "+
			"start the cluster with the option KafkaVersion %[3]s, and upgrade its brokers from there", cluster.ErrArgument, n, r.Name, tooNew)
	}
	return r, nil
}

// moved returns a listener at another address. If that means all interfaces, it keeps its advertised host.
func moved(l broker.Listener, listen string) (broker.Listener, error) {
	host, port, err := hostPort(listen)
	if err != nil {
		return l, fmt.Errorf("%w: address %q: write host:port, or 127.0.0.1:0 for a free port", cluster.ErrArgument, listen)
	}
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host, _, _ = net.SplitHostPort(l.Advertise) // The broker has completed it.
	}
	l.Listen = listen
	l.Advertise = net.JoinHostPort(host, strconv.Itoa(port))
	return l, nil
}

// reconfigure sets only the fields that may change, because the others are read without the lock.
func (n *Node) reconfigure(config broker.Config, listeners []broker.Listener) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.config.Release = config.Release
	n.config.Listeners = config.Listeners
	n.listeners = listeners
}

func (n *Node) currentConfig() broker.Config {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.config
}

// releases returns the release of each broker, running or not.
func (c *Cluster) releases() map[int32]*release.Release {
	all := map[int32]*release.Release{}
	for _, n := range c.nodes.brokers() {
		all[n.ID()] = n.currentConfig().Release
	}
	return all
}
