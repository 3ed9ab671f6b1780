package mini

import (
	"slices"
	"strings"
	"sync"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

// risks finds the partitions that a repair could cost committed records, for the advice of the status. It never reads a file
// for that, because a look at the cluster must not wait for a broker's turn.
type risks struct {
	mu sync.Mutex // guards what follows
	// committed has the offset up to which the records of an epoch are known to be committed. It outlasts the leader that knew it.
	committed map[logEpoch]int64
	// left has the logs that each broker had when it last ended.
	left map[int32]map[log.PartitionID]log.Extent
	// suspects were at risk in the metadata searched. Others can only come to be at risk with new metadata, or a node's new state.
	suspects []log.PartitionID
	searched *election.Image
}

type logEpoch struct {
	id    log.PartitionID
	epoch int32
}

// noteLogs remembers the logs of a broker that is ending. After a power cut or a failed disk, its file may have less.
func (n *Node) noteLogs(db *log.DB, how cluster.State) {
	if n.cluster.isClosed() {
		return
	}
	had := db.Extents()
	has := had
	if how == cluster.PoweredOff || how == cluster.Halted {
		path, _, _ := n.statFile()
		has, _ = log.Extents(path) // A file that cannot be read has no logs.
	}
	r := &n.cluster.risks
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, e := range had {
		r.noteCommitted(id, e)
	}
	r.left[n.ID()] = has
}

func (r *risks) noteCommitted(id log.PartitionID, e log.Extent) {
	for epoch, end := range epochEnds(e, e.HighWatermark) {
		r.committed[logEpoch{id, epoch}] = max(r.committed[logEpoch{id, epoch}], end)
	}
}

// epochEnds returns where the records of each epoch end in a log, up to an offset. It leaves out epochs without records.
func epochEnds(e log.Extent, end int64) map[int32]int64 {
	ends := map[int32]int64{}
	for _, start := range slices.Backward(e.Epochs) {
		if max(start.Offset, e.Start) < end {
			ends[start.Epoch] = end
			end = start.Offset
		}
	}
	return ends
}

// forgetSearch is called when a node changes its state.
func (r *risks) forgetSearch() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.searched = nil
}

// findRisks returns the partitions at risk, in the order of the status.
func (c *Cluster) findRisks(image *election.Image) (found []engine.Risk) {
	r := &c.risks
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.searched != image {
		r.searched = image
		r.suspects = nil
		for t := range image.Topics.All() {
			for i := range t.Partitions {
				r.suspects = append(r.suspects, log.PartitionID{Topic: t.ID, Partition: int32(i)})
			}
		}
	}
	r.suspects = lists.Filter(r.suspects, func(id log.PartitionID) bool {
		risk, isAtRisk := c.riskOf(image, id)
		if isAtRisk {
			found = append(found, risk)
		}
		return isAtRisk
	})
	return found
}

// riskOf reports whether a replica that leads, or may be elected next, lacks committed records. The caller holds c.risks.mu.
func (c *Cluster) riskOf(image *election.Image, id log.PartitionID) (engine.Risk, bool) {
	t := image.Topics.ByID(id.Topic)
	p := t.Partitions[id.Partition]
	risk := engine.Risk{Topic: t.Name, Partition: id.Partition, Replicas: p.Replicas, Complete: c.completeReplicas(id, p)}
	risk.Unclean = strings.EqualFold(c.nodes.brokers()[0].topicValues(image, t).Value("unclean.leader.election.enable"), "true")
	mayLead := slices.Concat(p.ISR, p.ELR, p.LastKnownELR)
	if c.nodes.isUp(p.Leader) {
		mayLead = []int32{p.Leader}
	} else if risk.Unclean || len(mayLead) == 0 {
		mayLead = p.Replicas
	}
	risk.Latent = !slices.ContainsFunc(mayLead, func(broker int32) bool { return !slices.Contains(risk.Complete, broker) })
	return risk, !risk.Latent || risk.Unclean && len(p.ISR) < len(p.Replicas)
}

// completeReplicas returns the replicas that have all committed records that any of them has. The caller holds c.risks.mu.
func (c *Cluster) completeReplicas(id log.PartitionID, p *election.Partition) []int32 {
	logOf := func(broker int32) log.Extent {
		if n := c.nodes.broker(broker); n != nil {
			if replica := n.replica(id); replica != nil {
				return replica.Log().Extent()
			}
		}
		return c.risks.left[broker][id]
	}
	for _, broker := range p.Replicas { // This comes first, because the logs may grow meanwhile.
		c.risks.noteCommitted(id, logOf(broker))
	}
	wanted := map[int32]int64{}
	for _, broker := range p.Replicas {
		e := logOf(broker)
		for epoch, end := range epochEnds(e, e.End) {
			wanted[epoch] = max(wanted[epoch], min(end, c.risks.committed[logEpoch{id, epoch}]))
		}
	}
	return lists.Filter(p.Replicas, func(broker int32) bool {
		e := logOf(broker)
		ends := epochEnds(e, e.End)
		for epoch, end := range wanted {
			if end > max(ends[epoch], e.Start) { // What lies before its start was deleted on purpose.
				return false
			}
		}
		return true
	})
}
