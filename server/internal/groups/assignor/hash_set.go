package assignor

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/minikafka/minikafka/log"
)

// hashSet is a set with the iteration order of a Java HashSet, or of the keys of a Java
// HashMap, after the same additions and removals: by bucket, and by addition within a
// bucket.
type hashSet[K comparable] struct {
	hash  func(K) int32
	table int // the number of buckets
	// prepends is set for the keys of a map that is filled by computeIfAbsent, which adds a
	// key at the front of its bucket.
	prepends bool
	keys     []K
}

// newHashSet returns an empty set. The capacity is the argument of HashMap's constructor; its
// default is 16.
func newHashSet[K comparable](hash func(K) int32, capacity int) *hashSet[K] {
	table := 1
	for table < capacity {
		table *= 2
	}
	return &hashSet[K]{hash: hash, table: table}
}

// capacityFor returns the capacity that Kafka's assignors use for a number of keys
// (AssignorHelpers.newHashMap).
func capacityFor(keys int) int { return int(float32(keys+1)/0.75 + 1) }

func (s *hashSet[K]) add(k K) {
	if slices.Contains(s.keys, k) {
		return
	}
	if s.prepends { // computeIfAbsent grows the table first.
		s.grow()
		s.keys = slices.Insert(s.keys, 0, k)
		return
	}
	s.keys = append(s.keys, k)
	s.grow()
}

func (s *hashSet[K]) grow() {
	if 4*len(s.keys) > 3*s.table {
		s.table *= 2
	}
}

func (s *hashSet[K]) remove(k K) {
	if i := slices.Index(s.keys, k); i >= 0 {
		s.keys = slices.Delete(s.keys, i, i+1)
	}
}

// order returns the keys in the order of Java's iterator.
func (s *hashSet[K]) order() []K {
	bucket := func(k K) int {
		h := uint32(s.hash(k))
		return int(h^h>>16) & (s.table - 1)
	}
	return slices.SortedStableFunc(slices.Values(s.keys), func(a, b K) int { return cmp.Compare(bucket(a), bucket(b)) })
}

// hashUUID is Uuid.hashCode.
func hashUUID(id log.TopicID) int32 {
	x := binary.BigEndian.Uint64(id[:8]) ^ binary.BigEndian.Uint64(id[8:])
	return int32(x>>32) ^ int32(x)
}
