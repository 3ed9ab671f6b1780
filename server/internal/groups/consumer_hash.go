package groups

import (
	"encoding/binary"
	"hash/fnv"
	"slices"

	"github.com/minikafka/minikafka/election"
)

// metadataHash is a hash of the subscribed topics that exist: their ids, their numbers of
// partitions and the racks of the replicas (KIP-1101). It is 0 if there are none. When it
// changes, the group gets a new epoch. Kafka uses XXH3; FNV-1a will do, because clients
// never see the hash. The names are normalized.
func metadataHash(topics []string, image *election.Image) int64 {
	h := fnv.New64a()
	some := false
	number := func(n int) { _, _ = h.Write(binary.BigEndian.AppendUint32(nil, uint32(n))) }
	text := func(s string) {
		number(len(s))
		_, _ = h.Write([]byte(s))
	}
	for _, name := range topics {
		t := image.Topics.Get(name)
		if t == nil {
			continue
		}
		some = true
		_, _ = h.Write(t.ID[:])
		text(name)
		number(len(t.Partitions))
		for _, p := range t.Partitions {
			racks := racksOf(p, image)
			number(len(racks))
			for _, r := range racks {
				text(r)
			}
		}
	}
	if !some {
		return 0
	}
	return int64(h.Sum64())
}

func racksOf(p *election.Partition, image *election.Image) []string {
	var racks []string
	for _, id := range p.Replicas {
		if b := image.Brokers[id]; b != nil && b.Rack != "" {
			racks = append(racks, b.Rack)
		}
	}
	slices.Sort(racks)
	return racks
}
