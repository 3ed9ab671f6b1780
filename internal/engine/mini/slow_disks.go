package mini

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
)

func (n *Node) hasSlowDisk() bool {
	d := n.disk.now()
	return max(d.SlowWrites, d.SlowSyncs, d.SlowReads) > 0
}

// unlessDiskHangs calls a request handler, which obeys ctx except while it waits for its broker's disk. The handler is then
// left behind with an error. It continues until the disk responds or the broker ends, as for a client that has gone.
func (n *Node) unlessDiskHangs(ctx context.Context, handle func()) error {
	done := make(chan struct{})
	go func() {
		defer close(done)
		handle()
	}()
	select {
	case <-done:
	case <-ctx.Done():
		if n.hasSlowDisk() {
			return n.cluster.withSlowDisks(kerr.RequestTimedOut)
		}
		<-done
	}
	return nil
}

// withSlowDisks adds the slow disks to the error of a request or a step that has timed out.
func (c *Cluster) withSlowDisks(err error) error {
	if !errors.Is(err, kerr.RequestTimedOut) && !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	for _, n := range c.nodes.brokers() {
		if n.hasSlowDisk() {
			err = fmt.Errorf("%w\nThe disk of %v is slow (%v), so the call may take effect later. Repair the disk, or wait longer", err, n, n.disk.now())
		}
	}
	return err
}
