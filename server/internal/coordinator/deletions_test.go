package coordinator

import (
	"testing"

	"github.com/minikafka/minikafka/election"
)

func TestShardsShareTheSearchForDeletedTopics(t *testing.T) {
	t.Parallel()
	searches := byte(0)
	find := func(_, _ *election.Image) map[string][16]byte {
		searches++
		return map[string][16]byte{"orders": {searches}}
	}
	broker := &host{}
	first, second, third := &election.Image{}, &election.Image{}, &election.Image{}
	for i, step := range []struct {
		from, to *election.Image
		search   byte
	}{{first, second, 1}, {first, second, 1}, {first, third, 2}, {second, third, 3}} {
		shard := &partition{rt: broker}
		if got := shard.DeletedTopics(step.from, step.to, find)["orders"][0]; got != step.search {
			t.Errorf("shard %d gets the result of search %d, want %d", i, got, step.search)
		}
	}
}
