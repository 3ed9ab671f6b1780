// Package partitioner chooses the partition of a record as Kafka's Java producer does. It does not use
// franz-go's client for that, because tests with other clients would then have to build it.
package partitioner

import (
	"encoding/binary"
	"math"
)

// Any stands for a partition that has yet to be chosen.
const Any = -1

// OfKey returns the partition of a key (BuiltInPartitioner.partitionForKey).
func OfKey(key []byte, partitions int) int32 {
	return int32(murmur2(key)&math.MaxInt32) % int32(partitions)
}

// murmur2 is the 32-bit MurmurHash2, with Kafka's seed.
func murmur2(data []byte) uint32 {
	const (
		seed   = 0x9747b28c
		factor = 0x5bd1e995
	)
	hash := seed ^ uint32(len(data))
	for ; len(data) >= 4; data = data[4:] {
		word := binary.LittleEndian.Uint32(data) * factor
		word ^= word >> 24
		hash = (hash * factor) ^ (word * factor)
	}
	if len(data) > 0 {
		var tail [4]byte
		copy(tail[:], data)
		hash ^= binary.LittleEndian.Uint32(tail[:])
		hash *= factor
	}
	hash ^= hash >> 13
	hash *= factor
	return hash ^ (hash >> 15)
}
