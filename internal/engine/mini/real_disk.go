package mini

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/server/cluster"
)

// This file explains trouble with the real disk. disk.go has the simulated one.

// afterFullDisk is the remedy for a data directory that could not be written. Unlike the restart of a broker, it helps
// whichever nodes have failed.
const afterFullDisk = "Make room on that disk or repair it, and then stop the whole cluster and start it again, " +
	"as by ending minikafka serve and running it again. The directory keeps its records"

// fileName is the name of the node's file.
func (n *Node) fileName() string {
	if n.IsController() {
		return datadir.ControllerFile(n.ID())
	}
	return datadir.BrokerFile(n.ID())
}

// newCommits returns how the node's file commits in its next life, or nil if the file is temporary.
func (n *Node) newCommits() *boltfile.Commits {
	f := &n.cluster.files
	if f.data == nil {
		return nil
	}
	n.setWriteError(nil)
	return f.data.Commits(n.fileName(), func(err error) {
		n.setWriteError(err)
		f.diskFailed(err)
	})
}

func (n *Node) setWriteError(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.writeError = err
}

// diskError returns why the node could not write its file in its latest life, with the remedy, or nil.
func (n *Node) diskError() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case n.writeError != nil:
		return fmt.Errorf("the cluster could not write to the disk of the data directory %s: %w. %s",
			n.cluster.files.dir, withoutPath(n.writeError), afterFullDisk)
	case n.lostAppends != nil:
		return fmt.Errorf("%v could not write to the disk of its temporary file in %s: %w. "+
			"Make room on that disk, and then restart the broker", n, n.cluster.files.place(), n.lostAppends)
	}
	return nil
}

// deletionError returns an error if the node is running on a file that is no longer in the data directory.
func (n *Node) deletionError() error {
	f := &n.cluster.files
	n.mu.Lock()
	opened := n.opened
	isRunning := n.state == cluster.Running || n.state == cluster.Paused
	n.mu.Unlock()
	if f.data == nil || !isRunning || opened == nil {
		return nil
	}
	now, err := os.Stat(filepath.Join(f.dir, n.fileName()))
	isReplaced := err == nil && !os.SameFile(opened, now)
	if !isReplaced && !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return fmt.Errorf("the data directory %s or its file %s %w. The cluster continues, but the next start will not find "+
		"its records there. Stop the whole cluster and start it again, with the new path if you have moved the directory",
		f.dir, n.fileName(), datadir.ErrDeleted)
}

// DiskError returns what is wrong with the real disk, or nil. It returns the trouble of the first node that has some.
func (c *Cluster) DiskError() error {
	var failed, deleted error
	for _, n := range append(c.nodes.brokers(), c.nodes.controllers...) {
		if failed == nil {
			failed = n.diskError()
		}
		if deleted == nil {
			deleted = n.deletionError()
		}
	}
	return cmp.Or(deleted, failed)
}
