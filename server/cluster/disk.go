package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/replication/fabric"
	"github.com/minikafka/minikafka/server/broker"
)

// Disk is what is wrong with a broker's disk; the zero value is a good disk.
//
// Appends of all partitions that arrive together are one write. A sync follows from
// flush.messages and flush.ms. A read is a client's fetch of records or search by
// time; followers do not read from the disk.
//
// At the first error the broker answers KAFKA_STORAGE_ERROR and halts, as Kafka does
// when its last log directory has failed. Other brokers take over as after a crash,
// and [Node.Restart] starts the broker again over its file.
type Disk struct {
	// SlowWrites, SlowSyncs and SlowReads are added to each operation. When a write
	// takes longer than replica.lag.time.max.ms, and 5 s at least, other brokers lead.
	SlowWrites time.Duration `json:"slow_writes_ns,omitempty"`
	SlowSyncs  time.Duration `json:"slow_syncs_ns,omitempty"`
	SlowReads  time.Duration `json:"slow_reads_ns,omitempty"`
	// FailWrite, FailSync and FailRead are the number of the operation that fails with
	// EIO, counted from this call of [Node.Disk]; 0 means none. Only writes with records
	// count.
	FailWrite int `json:"fail_write,omitempty"`
	FailSync  int `json:"fail_sync,omitempty"`
	FailRead  int `json:"fail_read,omitempty"`
	// FullAfter is how many bytes of batches can still be written before writes fail
	// with ENOSPC; 0 means no limit.
	FullAfter int64 `json:"full_after,omitempty"`
}

// String describes the faults; it is empty for a good disk.
func (d Disk) String() string {
	var parts []string
	for _, p := range []struct {
		wrong bool
		text  string
	}{
		{d.SlowWrites > 0, fmt.Sprintf("writes take %v longer", d.SlowWrites)},
		{d.SlowSyncs > 0, fmt.Sprintf("syncs take %v longer", d.SlowSyncs)},
		{d.SlowReads > 0, fmt.Sprintf("reads take %v longer", d.SlowReads)},
		{d.FailWrite > 0, fmt.Sprintf("write %d fails", d.FailWrite)},
		{d.FailSync > 0, fmt.Sprintf("sync %d fails", d.FailSync)},
		{d.FailRead > 0, fmt.Sprintf("read %d fails", d.FailRead)},
		{d.FullAfter > 0, fmt.Sprintf("full after %d bytes", d.FullAfter)},
	} {
		if p.wrong {
			parts = append(parts, p.text)
		}
	}
	return strings.Join(parts, ", ")
}

func (d Disk) check() error {
	for name, n := range map[string]int64{
		"SlowWrites": int64(d.SlowWrites), "SlowSyncs": int64(d.SlowSyncs), "SlowReads": int64(d.SlowReads),
		"FailWrite": int64(d.FailWrite), "FailSync": int64(d.FailSync), "FailRead": int64(d.FailRead), "FullAfter": d.FullAfter,
	} {
		if n < 0 {
			return fmt.Errorf("%w: Disk: %s is negative", ErrArgument, name)
		}
	}
	return nil
}

// Disk makes a broker's disk slow, full or faulty, or good again with Disk{}: what
// waits for a slow disk then continues at once. It lasts through crashes and
// restarts.
func (n *Node) Disk(d Disk) error {
	switch {
	case n.cluster.isClosed():
		return ErrClosed
	case n.IsController():
		return fmt.Errorf("%w: Disk: %v is not a broker", ErrArgument, n)
	}
	if err := d.check(); err != nil {
		return err
	}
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
	is      Disk
	uses    map[broker.DiskUse]int
	written int64
	changed notify.Notifier // signalled by set
}

func (d *disk) set(is Disk) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fabric.SetBadDisk(d.broker, is != Disk{})
	d.is = is
	d.written = 0
	d.uses = map[broker.DiskUse]int{}
	d.bad.Store(is != Disk{})
	d.changed.Signal()
}

func (d *disk) now() Disk {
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
				return n.end(ctx, Halted)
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
