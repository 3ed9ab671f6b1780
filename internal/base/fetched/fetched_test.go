package fetched_test

import (
	"slices"
	"testing"

	"github.com/minikafka/minikafka/internal/base/fetched"
	"github.com/minikafka/minikafka/log"
)

func TestBatches(t *testing.T) {
	t.Parallel()
	batch, err := log.BuildBatch([]log.Record{{Offset: 0}, {Offset: 1}}, log.BatchOptions{ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1})
	if err != nil {
		t.Fatal(err)
	}
	cut := batch[:len(batch)-1]
	for name, c := range map[string]struct {
		data    []byte
		next    []int64
		damaged bool
	}{
		"nothing":         {},
		"two batches":     {data: slices.Concat(batch, batch), next: []int64{2, 2}},
		"the last is cut": {data: slices.Concat(batch, cut), next: []int64{2}},
		"the only is cut": {data: cut, damaged: true},
	} {
		var next []int64
		for b := range fetched.Batches(c.data) {
			next = append(next, fetched.NextOffset(&b))
		}
		if !slices.Equal(next, c.next) {
			t.Errorf("%s: the batches end at %v, want %v", name, next, c.next)
		}
		if err := fetched.Check(c.data); (err != nil) != c.damaged {
			t.Errorf("%s: Check returns %v", name, err)
		}
	}
}
