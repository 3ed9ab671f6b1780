package mini

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/server/cluster"
)

func TestAStartIsPatientWhileItMakesProgress(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const patience, step, steps = 30 * time.Second, 29 * time.Second, 4
		begin := time.Now()
		awaitStandstill(t.Context(), patience, func() int {
			done := int(time.Since(begin) / step)
			if done > steps {
				return done % steps // Replicas that come and go are no progress.
			}
			return done
		})
		if took := time.Since(begin); took != steps*step+patience {
			t.Errorf("gave up after %v, want %v", took, steps*step+patience)
		}
	})
}

func TestATimeoutNamesAFewPartitions(t *testing.T) {
	t.Parallel()
	status := func(partitions int) (s cluster.Status) {
		for p := range int32(partitions) {
			s.Partitions = append(s.Partitions, cluster.PartitionState{Topic: "orders", Partition: p, Replicas: []int32{0, 1}, ISR: []int32{0, 1}})
		}
		return s
	}
	if few := status(20); few.Brief() != few.String() {
		t.Errorf("a small cluster is described as\n%s", few.Brief())
	}
	many := status(2000)
	many.Partitions[1999].Leader = -1
	for p := 100; p < 200; p++ {
		many.Partitions[p].ISR = []int32{0}
	}
	text := many.Brief()
	for _, want := range []string{"orders/1999 ", "orders/100 ", fmt.Sprint("and 1980 more partitions, of which 0 have no leader and ", 100-19, " are under-replicated")} {
		if !strings.Contains(text, want) || len(text) > 2000 {
			t.Errorf("want a short text with %q:\n%s", want, text)
		}
	}
}
