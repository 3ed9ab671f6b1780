package audit

import (
	"fmt"
	"slices"
	"testing"

	"github.com/minikafka/minikafka/log"
)

// Two consumers read each subset of some records, which are then lost. The kind of a loss must not depend on how the
// offsets are grouped into ranges.
func TestOnlyWhatWasReadIsReadThenLost(t *testing.T) {
	t.Parallel()
	const records = 6
	for _, producers := range []int64{1, 2} {
		for subset := range 1 << records {
			s := newFakePartition(t)
			want := map[Kind][]int64{}
			for offset := range int64(records) {
				s.produce(0, 0, offset%producers, int32(offset/producers), log.Record{Value: fmt.Append(nil, offset)})
				kind := Lost
				if subset&(1<<offset) != 0 {
					kind = ReadThenLost
					consumer := s.connection(&Exchange{Address: fmt.Sprint("consumer:", offset%2)})
					s.partitions[s.id].reader(consumer, "shop", offset).add(span{0, offset, offset + 1})
				}
				want[kind] = append(want[kind], offset)
			}
			s.stored = nil
			s.lead(1, 0)
			// These are other records with the same offsets.
			s.partitions[s.id].reader(s.connection(&Exchange{}), "shop", 0).add(span{1, 0, records})

			r := s.Report(s)
			for _, kind := range []Kind{Lost, ReadThenLost} {
				if got := namedOffsets(r.Find(kind)); !slices.Equal(got, want[kind]) {
					t.Fatalf("with %d producers, the offsets %v are %s, want %v", producers, got, kind, want[kind])
				}
			}
		}
	}
}

func namedOffsets(findings []Finding) (offsets []int64) {
	for _, f := range findings {
		for _, r := range f.All {
			offsets = append(offsets, r.Offset)
		}
	}
	slices.Sort(offsets)
	return offsets
}
