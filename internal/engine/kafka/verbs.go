package kafka

import (
	"context"
	"fmt"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/server/cluster"
)

// This file breaks and repairs the processes of nodes.

// State reports whether the node is running or paused and, if it is down, how it ended.
func (n *Node) State() cluster.State {
	c := n.cluster
	if c.processes == nil {
		return n.remote()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if n.state == cluster.Running && c.processes.Err(n.process()) != nil {
		n.state = cluster.Halted // by itself
	}
	return n.state
}

// remote is the state of a broker that runs elsewhere.
func (n *Node) remote() cluster.State {
	if n.controller {
		return cluster.Running
	}
	ctx, cancel := context.WithTimeout(context.Background(), soon)
	defer cancel()
	if running, _ := n.cluster.running(ctx); slices.Contains(running, n.id) {
		return cluster.Running
	}
	return Unreachable
}

// turn changes the node's state while do changes its process.
func (n *Node) turn(change auditor.NodeChange, to cluster.State, do func(process int32) error) error {
	c := n.cluster
	if c.processes == nil {
		return errElsewhere
	}
	if was := n.State(); was != cluster.Running && was != cluster.Paused {
		return fmt.Errorf("%w: %v is %s: Restart it first", cluster.ErrNotRunning, n, was)
	}
	if !n.controller {
		c.NodeChanged(n.id, change)
	}
	if err := do(n.process()); err != nil {
		return fmt.Errorf("minikafka: %v: %w", n, err)
	}
	n.setState(to)
	return nil
}

func (n *Node) setState(to cluster.State) {
	c := n.cluster
	c.mu.Lock()
	n.state = to
	c.mu.Unlock()
	c.Stage().NoteState(n, string(to))
}

// Crash kills the process (SIGKILL).
func (n *Node) Crash() error {
	return n.turn(auditor.Crashed, cluster.Crashed, n.cluster.processes.Kill)
}

// Shutdown ends the process cleanly (SIGTERM).
func (n *Node) Shutdown() error {
	if n.State() == cluster.Paused {
		return fmt.Errorf("%w: %v cannot be shut down: Resume it first, or Crash it", cluster.ErrPaused, n)
	}
	ctx, cancel := n.cluster.deadline()
	defer cancel()
	return n.turn(auditor.ShutDown, cluster.ShutDown, func(id int32) error { return n.cluster.processes.Stop(ctx, id) })
}

// Pause freezes the process (SIGSTOP).
func (n *Node) Pause() error {
	return n.turn(auditor.Paused, cluster.Paused, n.cluster.processes.Pause)
}

// Resume ends a pause (SIGCONT).
func (n *Node) Resume() error {
	return n.turn(auditor.Running, cluster.Running, n.cluster.processes.Resume)
}

// PowerOff is not possible: the operating system keeps what a process has written.
func (n *Node) PowerOff() error {
	return unsupported("a process that is killed loses nothing that it has written: use minikafka's own brokers for power cuts")
}

// Disk is not possible.
func (n *Node) Disk(cluster.Disk) error {
	return unsupported("the disk of a process cannot be broken: use minikafka's own brokers")
}

// RestartWith is only possible without changes.
func (n *Node) RestartWith(kafkaVersion, listen string) error {
	if kafkaVersion == "" && listen == "" {
		return n.Restart()
	}
	return unsupported("a process keeps its version and its address: use minikafka's own brokers")
}

// Restart starts the process again, and waits until clients can use the broker.
func (n *Node) Restart() error {
	c := n.cluster
	if c.processes == nil {
		return errElsewhere
	}
	if was := n.State(); was == cluster.Running || was == cluster.Paused {
		return fmt.Errorf("%w: %v is %s: end it first with Crash or Shutdown", cluster.ErrRunning, n, was)
	}
	if err := c.processes.Start(n.process()); err != nil {
		return fmt.Errorf("minikafka: %v: %w", n, err)
	}
	n.setState(cluster.Running)
	if !n.controller {
		c.NodeChanged(n.id, auditor.Running)
	}
	return n.ready()
}

// ready waits until clients can use a broker, or until there is an active controller.
func (n *Node) ready() error {
	c := n.cluster
	ctx, cancel := c.deadline()
	defer cancel()
	return c.await(ctx, n.String()+" to join the cluster", func(ctx context.Context) error {
		if ended := c.processes.Err(n.process()); ended != nil {
			return ended
		}
		if n.controller {
			_, _, err := c.quorum(ctx)
			return err
		}
		m, err := c.MetadataOf(ctx, n.id)
		if err == nil && brokerIndex(m, n.id) < 0 {
			err = fmt.Errorf("%v is fenced", n)
		}
		return err
	})
}

// AddBroker implements [cluster.Cluster].
func (c *Cluster) AddBroker() (cluster.Node, error) {
	if c.processes == nil {
		return nil, errElsewhere
	}
	id := slices.Max(c.processes.Brokers()) + 1
	if err := c.processes.AddBroker(id); err != nil {
		return nil, err
	}
	n := c.node(name{id: id})
	if err := n.ready(); err != nil {
		return nil, err
	}
	return n, c.Discover(c.processes.Addrs()[id])
}

// RemoveBroker implements [cluster.Cluster].
func (c *Cluster) RemoveBroker(int32) error {
	return unsupported("move its partitions with Kafka's tools, and shut it down")
}
