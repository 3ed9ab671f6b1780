package mini

import (
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

// auditLogs are the logs of the partitions' leaders.
type auditLogs struct {
	cluster *Cluster
	image   *election.Image
	files   map[*Node]map[log.PartitionID]log.Extent // of stopped brokers, once they were read
	waits   bool                                     // for replication
}

// Partitions implements [auditor.Logs].
func (a auditLogs) Partitions(topic log.TopicID) int32 {
	if a.image == nil || a.image.Topics.ByID(topic) == nil {
		return 0
	}
	return int32(len(a.image.Topics.ByID(topic).Partitions))
}

// SkipsCleanTopics reports whether the audit may rely on its earlier reports. The one at the cluster's end reads all topics.
func (a auditLogs) SkipsCleanTopics() bool {
	return a.cluster.stage.IsShared() && !a.cluster.closing.Load()
}

// leading is [nodeSet.leading] by id. During an audit, a topic may be deleted, and another one may get its name.
func (a auditLogs) leading(id log.PartitionID) (*Node, *replication.Replica) {
	n, r := a.cluster.nodes.leading(a.image.TopicName(id.Topic), id.Partition)
	if r == nil || r.ID() != id {
		return nil, nil
	}
	return n, r
}

var errNoLeader = errors.New("it has no leader")

// Read implements [auditor.Logs].
func (a auditLogs) Read(id log.PartitionID, since time.Time, fn func(*log.Batch) error) error {
	_, r := a.leading(id)
	if r == nil {
		return errNoLeader
	}
	from, found, err := r.Log().OffsetForTimestamp(since.UnixMilli())
	if err != nil {
		return fmt.Errorf("find the first record: %w", err)
	}
	if !found {
		return nil
	}
	end := r.Log().LogEndOffset()
	return readBatches(r, from.Offset, end, r.Log().AbortedTxns(0, end), fn)
}

var errChanging = errors.New("the log has been changed on purpose, or will be")

// Scan implements [auditor.Logs].
func (a auditLogs) Scan(id log.PartitionID, from int64, fn func(*log.Batch)) (start, end int64, err error) {
	_, r := a.leading(id)
	if r == nil {
		return 0, 0, errNoLeader
	}
	ctx, cancel := a.cluster.deadline()
	defer cancel()
	if r.Log().FirstUnstableOffset() >= 0 && a.cluster.coordinators.mayEnd(ctx, r.Topic(), id.Partition) {
		return 0, 0, errChanging
	}
	s := r.State()
	err = scan(r, from, r.Log().LogEndOffset(), func(b *log.Batch) error {
		if b.BaseOffset < s.HighWatermark {
			fn(b)
		} else if b.Control() {
			return errChanging // A new leader does not know yet that the marker is committed.
		}
		return nil
	})
	if err == nil && r.Log().LogStartOffset() != s.LogStartOffset {
		err = errChanging
	}
	return s.LogStartOffset, s.HighWatermark, err
}

// HighWatermark returns the offset up to which consumers can read, after the replication up to end.
func (a auditLogs) HighWatermark(id log.PartitionID, end int64) (offset int64, hasLeader bool) {
	if a.Partitions(id.Topic) == 0 {
		return 0, false
	}
	_, r := a.leading(id)
	if r != nil && r.State().HighWatermark < end && a.waits {
		a.cluster.finishReplication(election.PartitionRef{Topic: r.Topic(), Partition: id.Partition})
		_, r = a.leading(id)
	}
	if r == nil {
		return 0, false
	}
	return r.State().HighWatermark, true
}

// Names returns the names of all topics, for the comparison of replicas.
func (a auditLogs) Names() map[log.TopicID]string {
	names := map[log.TopicID]string{}
	if a.image != nil {
		for t := range a.image.Topics.All() {
			names[t.ID] = t.Name
		}
	}
	return names
}

// InSync returns the logs of a partition's leader and of its running in-sync followers. The leader is -1 if there is none,
// or if its log has never had a record.
func (a auditLogs) InSync(id log.PartitionID) (leader int32, logs map[int32]*log.Partition) {
	if a.Partitions(id.Topic) == 0 {
		return -1, nil
	}
	n, r := a.leading(id)
	if r == nil || r.Log().LogEndOffset() == 0 {
		return -1, nil
	}
	logs = map[int32]*log.Partition{n.ID(): r.Log()}
	for _, broker := range r.State().ISR {
		// A faulty disk could keep the audit waiting.
		if other := a.cluster.nodes.broker(broker); other != nil && other.up() && other.disk.now() == (cluster.Disk{}) {
			if follower := other.replica(id); follower != nil {
				logs[broker] = follower.Log()
			}
		}
	}
	return n.ID(), logs
}

// GroupPartition returns the partition that stores a group.
func (a auditLogs) GroupPartition(group string) log.PartitionID {
	return a.coordinatorPartition(consumerOffsets, group)
}

// TransactionPartition returns the partition that stores a transactional id.
func (a auditLogs) TransactionPartition(transactionalID string) log.PartitionID {
	return a.coordinatorPartition(transactionState, transactionalID)
}

func (a auditLogs) coordinatorPartition(topic, key string) log.PartitionID {
	if a.image == nil || a.image.Topics.Get(topic) == nil {
		return log.PartitionID{}
	}
	t := a.image.Topics.Get(topic)
	return log.PartitionID{Topic: t.ID, Partition: broker.CoordinatorPartition(key, int32(len(t.Partitions)))}
}

// Committed implements [auditor.Logs].
func (a auditLogs) Committed(group string) map[log.PartitionID]int64 {
	ctx, cancel := a.cluster.deadline()
	defer cancel()
	var committed []cluster.GroupOffset
	if n, partition := a.cluster.coordinators.find(consumerOffsets, group); n != nil && a.knowsCommitted(partition) {
		committed, _ = engine.CommittedOffsets(ctx, n.ask, group)
	}
	offsets := map[log.PartitionID]int64{}
	for _, o := range committed {
		if id, err := a.cluster.partitionID(o.Topic, o.Partition); err == nil {
			offsets[id] = o.Offset
		}
	}
	return offsets
}

// knowsCommitted reports whether the high watermark of a coordinator's partition has reached the start of its
// epoch. Until then the coordinator answers with older offsets, though it has the newer ones.
func (a auditLogs) knowsCommitted(partition int32) bool {
	_, r := a.cluster.nodes.leading(consumerOffsets, partition)
	if r == nil {
		return false
	}
	_, err := r.LookupOffset(replication.OffsetRequest{Time: replication.TimeLatest, LeaderEpoch: -1})
	return err == nil
}

// Stable returns the offset below which all transactions of a partition have ended.
func (a auditLogs) Stable(id log.PartitionID) int64 {
	_, r := a.leading(id)
	if r == nil {
		return 0
	}
	end := r.Log().LogEndOffset()
	if unstable := r.Log().FirstUnstableOffset(); unstable >= 0 {
		return unstable
	}
	return end
}

// Whole implements [auditor.Files].
func (a auditLogs) Whole(id log.PartitionID) int64 {
	_, r := a.leading(id)
	if r == nil || r.Log().Compacted() {
		return math.MaxInt64
	}
	return r.Log().LogStartOffset()
}

// Copies implements [auditor.Files].
func (a auditLogs) Copies(id log.PartitionID) (copies []auditor.Copy, err error) {
	p := a.image.Partition(id)
	deleted := a.cluster.nodes.knownImage().Partition(id) == nil
	if _, r := a.leading(id); r != nil || p == nil || deleted {
		return nil, nil
	}
	for _, broker := range p.Replicas {
		n := a.cluster.nodes.broker(broker)
		if n == nil {
			continue // removed
		}
		e, err := a.extent(n, id)
		if err != nil {
			return nil, fmt.Errorf("it has no leader, and the file of %v cannot be read: %w", n, err)
		}
		copies = append(copies, auditor.Copy{Stopped: n.running() == nil, Log: auditor.History{Start: e.Start, End: e.End, Epochs: e.Epochs}})
	}
	return copies, nil
}

// extent reads what a broker has of a partition, from its file if it has stopped.
func (a auditLogs) extent(n *Node, id log.PartitionID) (e log.Extent, err error) {
	if r := n.replica(id); r != nil {
		return r.Log().Extent(), nil
	}
	ctx, cancel := a.cluster.deadline()
	defer cancel()
	err = n.inTurn(ctx, func() error { // so that it does not start meanwhile
		if life := n.running(); life != nil {
			e = life.DB.Extents()[id]
			return nil
		}
		path, err := a.cluster.files.path(datadir.BrokerFile(n.ID()))
		if err == nil && a.files[n] == nil {
			a.files[n], err = log.Extents(path)
		}
		e = a.files[n][id]
		return err
	})
	return e, err
}
