package control

import (
	"fmt"
	"slices"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
)

// Each page carries the positions of all partitions, so a page for each of them would cost their square.
func TestPageHasSeveralPartitions(t *testing.T) {
	t.Parallel()
	const partitions = 20
	c := minikafka.Start(t, minikafka.Topic("orders", partitions))
	var want []string
	for p := range int32(partitions) {
		if p%5 == 0 {
			continue
		}
		values := []string{fmt.Sprintf("%02d-a", p), fmt.Sprintf("%02d-b", p)}
		c.Produce("orders", p, minikafka.Values(values...)...)
		want = append(want, values...)
	}
	for name, tc := range map[string]struct {
		reading      cluster.Reading
		limit, pages int
	}{
		"all":          {pages: 1},
		"follow":       {reading: cluster.Reading{Follow: true}, pages: 1},
		"uncommitted":  {reading: cluster.Reading{Uncommitted: true}, pages: 1},
		"with a limit": {limit: 5, pages: 7},
	} {
		tc.reading.Topic = "orders"
		var got []string
		for range tc.pages {
			page, err := NewExecutor(c.Unchecked()).Search(t.Context(), &tc.reading, Filter{}, tc.limit)
			if err != nil {
				t.Fatal(err)
			}
			for _, r := range page.Records {
				got = append(got, string(r.Value)+r.Transaction)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %d pages have %v", name, tc.pages, got)
		}
	}
}
