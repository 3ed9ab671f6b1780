// Package processes is the part of minikafka's implementation that runs the controllers and brokers of Apache
// Kafka as processes that can be killed, stopped, paused and started again. They end with this process, even if
// it is killed.
package processes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/socket"
	"github.com/minikafka/minikafka/internal/storage/datadir"
)

// Config says what to run.
type Config struct {
	// Jars is the directory with the jars of a release.
	Jars string
	// Dir gets a directory for each node. It must be empty.
	Dir string
	// Controllers and Brokers are the ids of the nodes. No two nodes may have the same.
	Controllers, Brokers []int32
	// Format are more arguments of the storage tool, such as --release-version 4.2.
	Format []string
	// Links lets what nodes say to each other pass through this process, so that links can be cut.
	Links bool
	// Listeners are the protocols of more listeners of the brokers, by their names.
	Listeners map[string]string
	// Properties are server properties of every node, and NodeProperties of one.
	Properties     map[string]string
	NodeProperties map[int32]map[string]string
}

// Cluster is a running Apache Kafka. Its methods can be used from any goroutine.
type Cluster struct {
	config Config
	java   string // the program
	id     string
	quorum string // the value of controller.quorum.bootstrap.servers
	start  *Starter
	links  *switchboard // passes nothing on unless Config.Links
	close  sync.Once
	// archive speeds up the start of nodes.
	archive archive

	mu    sync.Mutex // guards nodes
	nodes map[int32]*node
}

// Start formats storage and starts all nodes. It does not wait until they serve: see [Cluster.Err].
func Start(ctx context.Context, config Config) (*Cluster, error) {
	java, err := FindJava()
	if err != nil {
		return nil, err
	}
	c := &Cluster{config: config, java: java, id: datadir.NewID(), nodes: map[int32]*node{}, start: NewStarter(), links: newSwitchboard()}
	c.findArchive()
	if err := c.boot(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

func (c *Cluster) boot(ctx context.Context) error {
	var controllers []*node
	var voters, addresses []string
	for _, id := range c.config.Controllers {
		n, err := c.add(id, true)
		if err != nil {
			return err
		}
		voters = append(voters, fmt.Sprintf("%d@%s:%s", id, n.addr, datadir.NewID()))
		controllers, addresses = append(controllers, n), append(addresses, n.addr)
	}
	c.quorum = strings.Join(addresses, ",")
	format := append([]string{"--initial-controllers", strings.Join(voters, ",")}, c.config.Format...)
	brokers := make(chan []error)
	go func() { brokers <- lists.Map(c.config.Brokers, c.AddBroker) }()
	errs := lists.Parallel(controllers, func(n *node) error {
		if err := n.write(c); err != nil {
			return err
		}
		if err := n.format(ctx, c, format); err != nil {
			return err
		}
		return n.start(c)
	})
	return errors.Join(append(errs, <-brokers...)...)
}

// add gives a node its addresses and its directory.
func (c *Cluster) add(id int32, controller bool) (*node, error) {
	addrs, err := freeAddrs(2 + len(c.config.Listeners))
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(c.config.Dir, fmt.Sprint(id))
	if _, err := os.Stat(dir); err == nil {
		return nil, fmt.Errorf("processes: %s exists: Apache Kafka cannot continue an earlier cluster here: choose a new directory", dir)
	}
	n := &node{id: id, controller: controller, addr: addrs[0], inner: addrs[1], dir: dir, more: map[string]string{}}
	for i, name := range slices.Sorted(maps.Keys(c.config.Listeners)) {
		n.more[name] = addrs[2+i]
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.nodes[id] != nil {
		return nil, fmt.Errorf("processes: duplicate node id %d", id)
	}
	c.nodes[id] = n
	if controller {
		n.inner = n.addr
	}
	if c.config.Links {
		if n.peer, err = c.links.listen(n.inner, id); err != nil {
			return nil, err
		}
	}
	if controller && c.config.Links {
		n.addr = n.peer
	}
	return n, nil
}

// AddBroker starts another broker.
func (c *Cluster) AddBroker(id int32) error {
	n, err := c.add(id, false)
	if err != nil {
		return err
	}
	if err := n.write(c); err != nil {
		return err
	}
	// What the storage tool would write, which takes the time of another JVM.
	meta := fmt.Sprintf("version=1\ncluster.id=%s\nnode.id=%d\ndirectory.id=%s\n", c.id, id, datadir.NewID())
	if err := os.MkdirAll(n.file("data"), 0o755); err != nil {
		return fmt.Errorf("processes: node %d: %w", id, err)
	}
	if err := os.WriteFile(filepath.Join(n.file("data"), "meta.properties"), []byte(meta), 0o644); err != nil {
		return fmt.Errorf("processes: node %d: %w", id, err)
	}
	return c.Start(id)
}

// ID is the cluster's id.
func (c *Cluster) ID() string { return c.id }

// Brokers are the ids of the brokers, running or not, sorted.
func (c *Cluster) Brokers() []int32 { return slices.Sorted(maps.Keys(c.Addrs())) }

// Addrs are the addresses of the brokers, running or not. They stay the same through restarts.
func (c *Cluster) Addrs() map[int32]string {
	c.mu.Lock()
	defer c.mu.Unlock()
	addrs := map[int32]string{}
	for id, n := range c.nodes {
		if !n.controller {
			addrs[id] = n.addr
		}
	}
	return addrs
}

func (c *Cluster) node(id int32) (*node, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := c.nodes[id]; n != nil {
		return n, nil
	}
	return nil, fmt.Errorf("%w: %d", ErrUnknownNode, id)
}

// Start starts a node that is not running, with its old address and data. It does not wait until the node serves.
func (c *Cluster) Start(id int32) error {
	n, err := c.node(id)
	if err != nil {
		return err
	}
	return n.start(c)
}

// Kill ends a node at once (SIGKILL), paused or not. The operating system keeps what it wrote. It returns when the process
// has ended.
func (c *Cluster) Kill(id int32) error { return c.end(context.Background(), id, os.Kill) }

// Stop ends a node cleanly (SIGTERM), and returns when its process has ended.
func (c *Cluster) Stop(ctx context.Context, id int32) error { return c.end(ctx, id, stop) }

func (c *Cluster) end(ctx context.Context, id int32, s os.Signal) error {
	p, err := c.signal(id, s)
	if err != nil {
		return err
	}
	select {
	case <-p.done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("processes: node %d has not stopped: %w", id, ctx.Err())
	}
}

// Pause freezes a node's process (SIGSTOP). Its connections stay open.
func (c *Cluster) Pause(id int32) error {
	_, err := c.signal(id, pause)
	return err
}

// Resume lets a paused node continue (SIGCONT).
func (c *Cluster) Resume(id int32) error {
	_, err := c.signal(id, resume)
	return err
}

func (c *Cluster) signal(id int32, s os.Signal) (*process, error) {
	n, err := c.node(id)
	if err != nil {
		return nil, err
	}
	return n.signal(s)
}

// Err is an error with the last lines of the log of a node that is not running, or nil.
func (c *Cluster) Err(id int32) error {
	n, err := c.node(id)
	if err != nil {
		return err
	}
	select {
	case <-n.ended():
		return fmt.Errorf("%w: node %d\n%s", ErrNotRunning, id, n.tail())
	default:
		return nil
	}
}

// Log returns the last lines of a node's log.
func (c *Cluster) Log(id int32) string {
	n, err := c.node(id)
	if err != nil {
		return err.Error()
	}
	return n.tail()
}

// Close kills all nodes. Their files stay.
func (c *Cluster) Close() error {
	var err error
	c.close.Do(func() {
		c.writeArchive()
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, n := range c.nodes {
			if _, e := n.signal(os.Kill); e != nil && !errors.Is(e, ErrNotRunning) {
				err = errors.Join(err, e)
			}
		}
		for _, n := range c.nodes {
			<-n.ended()
		}
		c.start.Close()
		c.links.close()
	})
	return err
}

// freeAddrs finds loopback addresses on which nobody listens.
func freeAddrs(n int) ([]string, error) {
	var addrs []string
	for range n {
		l, err := listenFree()
		if err != nil {
			return nil, err
		}
		defer l.Close() // all are held until the last one is found, so that no two are the same
		addrs = append(addrs, l.Addr().String())
	}
	return addrs, nil
}

// listenFree listens on a free port below the range from which systems take the ports of outgoing connections: these could
// otherwise occupy a broker's port while it is down.
func listenFree() (l net.Listener, err error) {
	const tries, lowest, ports = 1000, 10000, 22000
	for range tries {
		if l, err = socket.Listen(fmt.Sprintf("127.0.0.1:%d", lowest+rand.IntN(ports))); err == nil {
			return l, nil
		}
	}
	return nil, fmt.Errorf("processes: no free port: %w", err)
}
