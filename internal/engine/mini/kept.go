package mini

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/minikafka/minikafka/internal/audit/interference"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

// This file compares a broker's file with the logs that the broker had, when it ends and when it starts again. That
// shows which partitions a power cut or a test has harmed, and whether the broker has lost records by itself.

// checkedFileBytes is the size from which on a check of its file would slow down a broker's end or start.
const checkedFileBytes = 16 << 20

// keptFile is what the file of a stopped broker should hold.
type keptFile struct {
	logs     map[log.PartitionID]log.Extent
	modified time.Time
}

// errUnchecked means that a file was not read.
var errUnchecked = errors.New("cluster: the file was not checked")

// checkKept looks at the file of a broker that has ended. Only a power cut or a failure of the real disk may leave
// it without some records. The caller has the node's turn.
func (n *Node) checkKept(db *log.DB, how cluster.State) {
	c := n.cluster
	n.mu.Lock()
	lost := n.lostAppends
	n.mu.Unlock()
	if lost != nil { // Again, because responses may have left since the failure.
		c.stage.Ledger.DiskFailed(n.ID(), c.files.place(), lost)
		return
	}
	if c.isClosed() || (c.witness == nil && c.stage.Ledger == nil) {
		return
	}
	had := db.Extents()
	n.kept = keptFile{logs: had}
	has, replaced, err := n.readKept(c.witness != nil || how == cluster.PoweredOff)
	for id, before := range had {
		after := has[id]
		switch {
		case sameExtent(before, after):
		case how == cluster.PoweredOff:
			c.stage.Ledger.Interference().Add(interference.PowerCut, interference.Partition(id))
		case replaced:
			c.stage.Ledger.Interference().Add(interference.ReplacedFile, interference.Partition(id))
		case err == nil && (before.Start != after.Start || before.End != after.End):
			c.violations.add(fmt.Sprintf("%s-%d: %v had the offsets %d to %d and has not lost power, but its file has %d to %d",
				c.nodes.knownImage().TopicName(id.Topic), id.Partition, n, before.Start, before.End, after.Start, after.End))
		}
	}
}

// readKept notes in n.kept what the closed file holds. It returns the logs if they are wanted and the file is small,
// and reports whether the file was removed or replaced while the broker ran.
func (n *Node) readKept(wanted bool) (has map[log.PartitionID]log.Extent, replaced bool, err error) {
	path, info, err := n.statFile()
	if err != nil {
		return nil, errors.Is(err, fs.ErrNotExist), err
	}
	n.kept.modified = info.ModTime()
	replaced = !os.SameFile(n.opened, info)
	if !wanted || info.Size() >= checkedFileBytes {
		return nil, replaced, errUnchecked
	}
	has, err = log.Extents(path)
	if err == nil {
		n.kept.logs = has
	}
	return has, replaced, err
}

// noteReplaced records the logs that have changed in the file while the broker was down. The caller has the node's turn.
func (n *Node) noteReplaced() {
	c := n.cluster
	kept := n.kept
	n.kept = keptFile{}
	if len(kept.logs) == 0 || c.DataDir() == "" {
		return
	}
	var has map[log.PartitionID]log.Extent
	path, info, err := n.statFile()
	if err == nil {
		if info.Size() >= checkedFileBytes && info.ModTime().Equal(kept.modified) {
			return
		}
		has, _ = log.Extents(path) // A file that cannot be read has no logs.
	}
	for id, before := range kept.logs {
		if !sameExtent(before, has[id]) {
			c.stage.Ledger.Interference().Add(interference.ReplacedFile, interference.Partition(id))
		}
	}
}

func (n *Node) statFile() (string, fs.FileInfo, error) {
	path, err := n.cluster.files.path(datadir.BrokerFile(n.ID()))
	if err != nil {
		return "", nil, err
	}
	info, err := os.Stat(path)
	return path, info, err
}

// sameExtent ignores epochs without records.
func sameExtent(a, b log.Extent) bool {
	return a.Start == b.Start && a.End == b.End && lastEpoch(a) == lastEpoch(b)
}

// lastEpoch returns the epoch of a log's last record, or -1.
func lastEpoch(e log.Extent) int32 {
	for _, start := range slices.Backward(e.Epochs) {
		if start.Offset < e.End && e.Start < e.End {
			return start.Epoch
		}
	}
	return -1
}
