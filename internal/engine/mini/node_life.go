package mini

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/release"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

// This file starts, pauses and ends the lives of a node.

// restart starts a node after a check of its file, which may have changed while the node was down.
func (n *Node) restart() (err error) {
	c := n.cluster
	switch data := c.files.data; {
	case data == nil || n.up() || n.isPaused():
	case n.IsController():
		err = data.CheckController(n.ID())
	default:
		err = data.CheckBroker(n.ID(), c.nodes.image())
	}
	if err != nil {
		return err
	}
	return n.start()
}

// checkDown returns an error unless the node is down, and may be started.
func (n *Node) checkDown() error {
	c := n.cluster
	member := c.nodes.broker(n.ID())
	isMember := member != nil && member.nodeParts == n.nodeParts
	switch state := n.State(); {
	case state == cluster.Paused:
		return fmt.Errorf("%w: %v is paused: Resume it, or end it first with Crash or PowerOff", cluster.ErrRunning, n)
	case state == cluster.Running:
		return fmt.Errorf("%w: %v: end it first with Crash, PowerOff or Shutdown", cluster.ErrRunning, n)
	case c.isClosed():
		return cluster.ErrClosed
	case !n.IsController() && !isMember:
		return fmt.Errorf("%w: %v was removed: add another with AddBroker", cluster.ErrUnknownNode, n)
	}
	return nil
}

// start begins a life of the node. It does not wait until clients can use it.
func (n *Node) start() error {
	if err := n.checkDown(); err != nil {
		return err
	}
	start := n.startBroker
	if n.IsController() {
		start = n.startController
	}
	if err := start(); err != nil {
		if errors.Is(err, log.ErrInUse) {
			return fmt.Errorf("%w: %w", cluster.ErrInUse, err)
		}
		return fmt.Errorf("minikafka: %w", err) // the layers below name the node
	}
	n.announceState()
	return nil
}

// announceState reports the state that the node has reached, and wakes the waits.
func (n *Node) announceState() {
	n.cluster.risks.forgetSearch()
	n.cluster.stage.NoteState(n, string(n.State()))
	n.cluster.stage.Changed.Signal()
}

func (n *Node) startBroker() error {
	c := n.cluster
	path, err := c.files.path(n.fileName())
	if err != nil {
		return err
	}
	n.mu.Lock()
	n.lives++
	n.lostAppends = nil
	listeners := slices.Clone(n.listeners)
	life := n.lives
	n.mu.Unlock()
	if life > 1 {
		n.audit(cluster.Running)
		c.nodes.fabric.Unnoticed.Remove(n.ID())
	}
	config := n.config
	config.FirstStart = life == 1
	config.Path = path
	config.Listeners = listeners
	config.DiskFailed = n.diskFailed(life)
	config.AppendsLost = n.appendsLost
	config.Commits = n.newCommits()
	config.Temporary = c.files.data == nil
	b, err := startLiveBroker(config)
	if err != nil {
		return err
	}
	opened, _ := os.Stat(path) // Without it, the file counts as replaced.
	n.mu.Lock()
	defer n.mu.Unlock()
	n.opened = opened
	n.broker = b
	n.listeners = b.Listeners
	n.state = cluster.Running
	return nil
}

func (n *Node) startController() error {
	if n.lostMetadata != nil {
		return n.lostMetadata
	}
	c := n.cluster
	path, err := c.files.path(n.fileName())
	if err != nil {
		return err
	}
	config := c.layout.controller
	config.ID = n.ID()
	config.Path = path
	config.Logger = c.logger.With("controller", n.ID())
	config.Fabric = c.nodes.fabric
	config.Rules = configs.Rules{}
	config.Static = merged(config.Static, map[string]string{release.StaticConfig: c.layout.release.Name})
	config.ClusterID = c.id
	config.Commits = n.newCommits()
	config.Temporary = c.files.data == nil
	life, err := election.StartController(config)
	if err != nil {
		return err
	}
	opened, _ := os.Stat(path) // Without it, a deletion goes unnoticed.
	n.mu.Lock()
	defer n.mu.Unlock()
	n.opened = opened
	n.controller = life
	n.state = cluster.Running
	return nil
}

func (n *Node) ending(how cluster.State) func(context.Context) error {
	return func(ctx context.Context) error {
		err := n.end(ctx, how)
		if err == nil && !n.IsController() {
			n.cluster.finishFencing(ctx, n.ID())
		}
		return err
	}
}

// end ends the node's life as the state says.
func (n *Node) end(ctx context.Context, how cluster.State) error {
	n.cluster.nodes.lastImage.Store(n.cluster.nodes.knownImage())
	if life := n.running(); life != nil {
		n.noteLogs(life.DB, cluster.Stopping) // for the time until its file is closed
	}
	n.mu.Lock()
	if n.state == cluster.Paused && how == cluster.ShutDown {
		n.mu.Unlock()
		return fmt.Errorf("%w: %v cannot be shut down: Resume it first, or Crash it", cluster.ErrPaused, n)
	}
	broker := n.broker
	controller := n.controller
	if broker == nil && controller == nil {
		n.mu.Unlock()
		return n.notRunning()
	}
	n.state = cluster.Stopping
	n.controller = nil
	if how != cluster.ShutDown {
		n.broker = nil // during a shutdown the broker moves its leaderships, and still serves
	}
	n.mu.Unlock()
	n.cluster.stage.Changed.Signal()
	if broker != nil || !n.cluster.isClosed() {
		n.audit(how)
	}
	var err error
	if controller != nil {
		err = n.endController(controller, how)
		n.cluster.nodes.fabric.Resume(n.name) // for the next life
	} else {
		err = n.endBroker(ctx, broker, how)
		n.noteLogs(broker.DB, how)
		n.checkKept(broker.DB, how)
	}
	n.mu.Lock()
	n.broker = nil
	n.state = how
	n.mu.Unlock()
	n.announceState()
	if err != nil {
		return fmt.Errorf("minikafka: %v: %w", n, err)
	}
	return nil
}

func (n *Node) endController(c *election.Controller, how cluster.State) error {
	temporary := n.cluster.files.data == nil
	if temporary && n.cluster.isClosed() {
		c.Discard()
	}
	end := c.Crash
	if how == cluster.ShutDown {
		end = c.Stop
	}
	err := end()
	if err == nil || !temporary {
		return err
	}
	n.lostMetadata = n.temporaryDiskError(withoutPath(err))
	n.cluster.violations.addError(n.lostMetadata)
	return n.lostMetadata
}

func (n *Node) endBroker(ctx context.Context, b *liveBroker, how cluster.State) error {
	if d := n.cluster.files.data; d != nil {
		defer d.BrokerEnded(n.ID())
	} else if n.cluster.isClosed() {
		b.DB.Discard()
	}
	switch how {
	case cluster.PoweredOff:
		b.PowerOff()
	case cluster.ShutDown:
		if n.cluster.isClosed() {
			return b.Close()
		}
		return n.cluster.shutDown(ctx, b)
	case cluster.Halted:
		b.Halt()
	default:
		b.Crash()
	}
	return nil
}

// pause freezes the node, or lets it continue.
func (n *Node) pause(paused bool) error {
	n.mu.Lock()
	broker := n.broker
	controller := n.controller
	if broker != nil || controller != nil {
		n.state = cluster.Running
		if paused {
			n.state = cluster.Paused
		}
	}
	n.mu.Unlock()
	switch {
	case broker != nil && paused:
		n.audit(cluster.Paused)
		broker.Pause()
	case broker != nil:
		n.audit(cluster.Running)
		broker.Resume()
	case controller != nil && paused:
		n.audit(cluster.Paused)
		n.cluster.nodes.fabric.Pause(n.name)
	case controller != nil:
		n.audit(cluster.Running)
		n.cluster.nodes.fabric.Resume(n.name)
	default:
		return n.notRunning()
	}
	n.announceState()
	return nil
}
