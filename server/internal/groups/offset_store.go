package groups

import (
	"slices"

	"github.com/minikafka/minikafka/internal/base/versioned"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
)

// committed is a committed offset (OffsetAndMetadata).
type committed struct {
	offset      int64
	leaderEpoch int32 // -1 if the client sent none
	metadata    string
	timestamp   int64    // of the commit, Unix ms
	expires     int64    // Unix ms, -1 unless the request had a retention time
	topicID     [16]byte // zero if unknown
	record      int64    // the offset of its record
}

// topicPartition is a partition of a topic.
type topicPartition struct {
	topic     string
	partition int32
}

// groupPartition is a partition for one group.
type groupPartition struct {
	group string
	topicPartition
}

// nested is a map of maps in the timeline. No inner map is empty. Package versioned explains why
// it is an alias of an interface.
type nested[A, B comparable, V any] = interface {
	versioned.Map[A, versioned.Map[B, V]]
	// at finds a value as of an offset of the shard's log.
	at(asOf int64, a A, b B) (V, bool)
	put(a A, b B, v V)
	remove(a A, b B)
}

// mapOfMaps implements nested.
type mapOfMaps[A, B comparable, V any] struct {
	versioned.Map[A, versioned.Map[B, V]]
	registry *timeline.Registry
}

func newNested[A, B comparable, V any](r *timeline.Registry) nested[A, B, V] {
	return &mapOfMaps[A, B, V]{timeline.NewMap[A, versioned.Map[B, V]](r), r}
}

func (n *mapOfMaps[A, B, V]) at(asOf int64, a A, b B) (none V, _ bool) {
	if inner, ok := n.GetAt(asOf, a); ok {
		return inner.GetAt(asOf, b)
	}
	return none, false
}

func (n *mapOfMaps[A, B, V]) put(a A, b B, v V) {
	inner, ok := n.Get(a)
	if !ok {
		inner = timeline.NewMap[B, V](n.registry)
		n.Set(a, inner)
	}
	inner.Set(b, v)
}

func (n *mapOfMaps[A, B, V]) remove(a A, b B) {
	if inner, ok := n.Get(a); ok {
		inner.Delete(b)
		if inner.Len() == 0 {
			n.Delete(a)
		}
	}
}

// offsetStore holds the committed offsets of all groups, and those of open transactions
// (OffsetMetadataManager). All of it is in the timeline.
type offsetStore struct {
	groups nested[string, topicPartition, committed]
	// pending are the offsets of open transactions, by producer id.
	pending nested[int64, groupPartition, committed]
	// open are the producers with pending offsets, by group and partition.
	open nested[string, topicPartition, []int64]
}

func newOffsetStore(r *timeline.Registry) *offsetStore {
	return &offsetStore{
		groups:  newNested[string, topicPartition, committed](r),
		pending: newNested[int64, groupPartition, committed](r),
		open:    newNested[string, topicPartition, []int64](r),
	}
}

// empty reports whether there are neither committed nor pending offsets.
func (o *offsetStore) empty() bool { return o.groups.Len() == 0 && o.pending.Len() == 0 }

// delete removes an offset and the pending ones of the partition.
func (o *offsetStore) delete(group string, p topicPartition) {
	producers, _ := o.open.at(timeline.Latest, group, p)
	for _, id := range producers {
		o.pending.remove(id, groupPartition{group, p})
	}
	o.open.remove(group, p)
	o.groups.remove(group, p)
}

// putPending stores the offset of an open transaction.
func (o *offsetStore) putPending(producerID int64, group string, p topicPartition, c committed) {
	o.pending.put(producerID, groupPartition{group, p}, c)
	if producers, _ := o.open.at(timeline.Latest, group, p); !slices.Contains(producers, producerID) {
		o.open.put(group, p, append(slices.Clone(producers), producerID))
	}
}

// end ends a producer's transaction. A committed offset replaces only offsets with older
// records.
func (o *offsetStore) end(producerID int64, commit bool) {
	pending, ok := o.pending.Get(producerID)
	if !ok {
		return
	}
	o.pending.Delete(producerID)
	for at, c := range pending.All() {
		producers, _ := o.open.at(timeline.Latest, at.group, at.topicPartition)
		rest := slices.DeleteFunc(slices.Clone(producers), func(id int64) bool { return id == producerID })
		if len(rest) == 0 {
			o.open.remove(at.group, at.topicPartition)
		} else {
			o.open.put(at.group, at.topicPartition, rest)
		}
		if old, ok := o.groups.at(timeline.Latest, at.group, at.topicPartition); commit && (!ok || c.record > old.record) {
			o.groups.put(at.group, at.topicPartition, c)
		}
	}
}

// unstable reports whether an open transaction may change a partition's offset.
func (o *offsetStore) unstable(group string, p topicPartition) bool {
	_, ok := o.open.at(timeline.Latest, group, p)
	return ok
}

// transacting reports whether open transactions may change offsets of a group.
func (o *offsetStore) transacting(group string) bool {
	_, ok := o.open.Get(group)
	return ok
}

// tombstones adds records that remove all of a group's offsets
// (deleteAllOffsets).
func (o *offsetStore) tombstones(group string, to []coordinator.Record) []coordinator.Record {
	if g, ok := o.groups.Get(group); ok {
		for p := range g.All() {
			to = append(to, offsetTombstone(group, p))
		}
	}
	if open, ok := o.open.Get(group); ok {
		for p := range open.All() {
			if _, ok := o.groups.at(timeline.Latest, group, p); !ok {
				to = append(to, offsetTombstone(group, p))
			}
		}
	}
	return to
}

// replayOffset applies a record of types 0 and 1.
func (s *Shard) replayOffset(at coordinator.Position, r coordinator.Record) error {
	key, c, err := readOffset(r)
	if err != nil {
		return err
	}
	p := topicPartition{key.Topic, key.Partition}
	if c == nil {
		s.offsets.delete(key.Group, p)
		return nil
	}
	if _, ok := s.groups.Get(key.Group); !ok {
		s.newClassic(key.Group) // The group only commits, or its own record comes later.
	}
	c.record = at.Offset
	if at.ProducerID < 0 {
		s.offsets.groups.put(key.Group, p, *c)
	} else {
		s.offsets.putPending(at.ProducerID, key.Group, p, *c)
	}
	return nil
}
