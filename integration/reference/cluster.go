package reference

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/engine/kafka/processes"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// Controller is the id of the only controller. The brokers are 1, 2 and 3, and broker N is in rack "rN".
const Controller = int32(100)

// Config says what to run. The zero value is a cluster as it is when it is newly formatted.
type Config struct {
	// Format are more arguments of the storage tool, such as --release-version 4.2.
	Format []string
	// Links lets links between nodes be cut.
	Links bool
	// Listeners are the protocols of more listeners of the brokers, by their names.
	Listeners map[string]string
	// Properties are server properties of every node.
	Properties map[string]string
}

// Cluster is a running Apache Kafka.
type Cluster struct {
	*processes.Cluster
	dir string
}

// Start fetches the release if need be, and starts a cluster. It returns when every broker serves clients.
func Start(ctx context.Context, cfg Config) (*Cluster, error) {
	jars, err := Fetch(ctx)
	if err != nil {
		return nil, err
	}
	c := &Cluster{}
	if c.dir, err = os.MkdirTemp("", "reference-"); err != nil {
		return nil, fmt.Errorf("reference: %w", err)
	}
	brokers, racks := []int32{1, 2, 3}, map[int32]map[string]string{}
	for _, id := range brokers {
		racks[id] = map[string]string{"broker.rack": fmt.Sprintf("r%d", id)}
	}
	c.Cluster, err = processes.Start(ctx, processes.Config{
		Jars: jars, Dir: c.dir, Controllers: []int32{Controller}, Brokers: brokers,
		Format: cfg.Format, Links: cfg.Links, Listeners: cfg.Listeners, Properties: cfg.Properties, NodeProperties: racks,
	})
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(c.dir))
	}
	if err := c.WaitHealthy(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Close kills all nodes and removes their data.
func (c *Cluster) Close() error { return errors.Join(c.Cluster.Close(), os.RemoveAll(c.dir)) }

// WaitHealthy waits until every running broker names every running broker in its Metadata. A broker that was killed and
// started again is counted only when it is unfenced, about one session timeout later.
func (c *Cluster) WaitHealthy(ctx context.Context) error {
	running := slices.DeleteFunc(c.Brokers(), func(id int32) bool { return c.Err(id) != nil })
	for _, id := range running {
		if err := c.waitServing(ctx, id, len(running)); err != nil {
			return fmt.Errorf("%w\n%s", err, c.Log(id))
		}
	}
	return nil
}

// waitServing asks a broker for the live brokers until it names as many as are wanted, itself among them.
func (c *Cluster) waitServing(ctx context.Context, id int32, want int) error {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		live, err := rawclient.Brokers(ctx, c.Addrs()[id], 5*time.Second)
		if err == nil && len(live) == want && live[id] != "" {
			return nil
		}
		if ended := c.Err(id); ended != nil {
			return ended
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("reference: broker %d names the brokers %v, and not %d: %w", id, live, want, errors.Join(ctx.Err(), err))
		case <-tick.C:
		}
	}
}
