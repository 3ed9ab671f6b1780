package mini

import (
	"sync"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
)

// HoldReplication implements [cluster.Cluster].
func (c *Cluster) HoldReplication(topic string, partition int32) (release func(), err error) {
	id, err := c.partitionID(topic, partition)
	if err != nil {
		return nil, err
	}
	c.beforeFault()
	return c.stage.NoteHold(topic, partition, c.holds.add(id)), nil
}

// holds are the partitions whose followers must not copy.
type holds struct {
	// shared is what the brokers obey. It also has the stalls of accidents, which the status does not show.
	shared *replication.Holds

	mu     sync.Mutex // guards counts
	counts map[log.PartitionID]int
}

func newHolds() *holds {
	return &holds{shared: replication.NewHolds(), counts: map[log.PartitionID]int{}}
}

// add holds a partition until release is called, which must happen only once.
func (h *holds) add(id log.PartitionID) (release func()) {
	h.count(id, 1)
	free := h.shared.Hold(id)
	return func() {
		free()
		h.count(id, -1)
	}
}

func (h *holds) count(id log.PartitionID, more int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.counts[id] += more
}

// has reports whether a user holds the partition.
func (h *holds) has(id log.PartitionID) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.counts[id] > 0
}
