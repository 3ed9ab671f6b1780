package mini

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/replication/fabric"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

func checkDisk(d cluster.Disk) error {
	for name, n := range map[string]int64{
		"SlowWrites": int64(d.SlowWrites), "SlowSyncs": int64(d.SlowSyncs), "SlowReads": int64(d.SlowReads),
		"FailWrite": int64(d.FailWrite), "FailSync": int64(d.FailSync), "FailRead": int64(d.FailRead), "FullAfter": d.FullAfter,
	} {
		if n < 0 {
			return fmt.Errorf("%w: Disk: %s is negative", cluster.ErrArgument, name)
		}
	}
	return nil
}

// Disk implements [cluster.Node].
func (n *Node) Disk(d cluster.Disk) error {
	switch {
	case n.cluster.isClosed():
		return cluster.ErrClosed
	case n.IsController():
		return fmt.Errorf("%w: Disk: %v is not a broker", cluster.ErrArgument, n)
	}
	if err := checkDisk(d); err != nil {
		return err
	}
	n.cluster.beforeFault()
	n.cluster.stage.Note("disk", n.ID(), "disk: %s", cmp.Or(d.String(), "works again"))
	n.disk.set(d)
	n.cluster.stage.Changed.Signal()
	return nil
}

// disk is the disk of a broker. It outlives the broker's crashes.
type disk struct {
	path string
	// fabric learns when the broker is impaired by its disk.
	fabric *fabric.Fabric
	broker fabric.Node
	// bad is set while the disk has a fault. It can be read without mu.
	bad atomic.Bool

	mu      sync.Mutex // guards what follows
	is      cluster.Disk
	uses    map[broker.DiskUse]int
	written int64
	changed notify.Notifier // signalled by set
}

func (d *disk) set(is cluster.Disk) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fabric.SetBadDisk(d.broker, is != cluster.Disk{})
	d.is = is
	d.written = 0
	d.uses = map[broker.DiskUse]int{}
	d.bad.Store(is != cluster.Disk{})
	d.changed.Signal()
}

func (d *disk) now() cluster.Disk {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.is
}

// use is broker.Config.Disk.
func (d *disk) use(ctx context.Context, use broker.DiskUse, bytes int) error {
	takes, changed, err := d.count(use, bytes)
	if takes > 0 {
		select {
		case <-time.After(takes):
		case <-changed:
			return nil // the disk was repaired
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}

// count returns how long one use takes, and whether it fails.
func (d *disk) count(use broker.DiskUse, bytes int) (takes time.Duration, changed <-chan struct{}, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	op := "write"
	fails := 0
	switch use {
	case broker.DiskWrite:
		takes = d.is.SlowWrites
		fails = d.is.FailWrite
		d.written += int64(bytes)
		if d.is.FullAfter > 0 && d.written > d.is.FullAfter {
			return takes, d.changed.Next(), &fs.PathError{Op: op, Path: d.path, Err: syscall.ENOSPC}
		}
	case broker.DiskSync:
		op = "sync"
		takes = d.is.SlowSyncs
		fails = d.is.FailSync
	case broker.DiskRead:
		op = "read"
		takes = d.is.SlowReads
		fails = d.is.FailRead
	}
	if use != broker.DiskWrite || bytes > 0 {
		d.uses[use]++
		if d.uses[use] == fails {
			err = &fs.PathError{Op: op, Path: d.path, Err: syscall.EIO}
		}
	}
	return takes, d.changed.Next(), err
}

// diskFailed returns what halts the broker after an error of its disk, in the
// background and only while it is in the given life.
func (n *Node) diskFailed(life int) func(error) {
	c := n.cluster
	return func(error) {
		n.halting.Add(1)
		c.halting.Go(func() {
			defer c.stage.Changed.Signal()
			defer n.halting.Add(-1)
			ctx, cancel := c.deadline()
			defer cancel()
			err := n.inTurn(ctx, func() error {
				if n.lifeNow() != life {
					return nil
				}
				return n.end(ctx, cluster.Halted)
			})
			if err != nil {
				c.logger.Error("cannot halt a broker whose disk has failed", "broker", n.ID(), "error", err)
			}
		})
	}
}

// appendsLost records that the real disk has lost what a broker had buffered for its temporary file.
func (n *Node) appendsLost(cause error) {
	c := n.cluster
	if c.isClosed() {
		return // The audit is over, and the file is about to be removed.
	}
	cause = withoutPath(cause)
	err := n.temporaryDiskError(cause)
	c.logger.Error(err.Error())
	n.mu.Lock()
	n.lostAppends = cause
	n.mu.Unlock()
	c.violations.addError(err)
	c.stage.Ledger.DiskFailed(n.ID(), c.files.place(), cause)
}

// withoutPath removes the path from an error, because that of a file without a name says nothing.
func withoutPath(err error) error {
	if onPath, is := errors.AsType[*fs.PathError](err); is {
		return onPath.Err
	}
	return err
}

func (n *Node) temporaryDiskError(cause error) error {
	return fmt.Errorf("%w: %v cannot write its file in %s: %w: make room there, or set TMPDIR to another directory",
		datadir.ErrTemporaryDisk, n, n.cluster.files.place(), cause)
}

// lifeNow is the number of the current life, or 0.
func (n *Node) lifeNow() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.broker == nil {
		return 0
	}
	return n.lives
}
