package explore_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

// relay returns a test that sends without waiting, and reports the results when it has them all. In the runs whose name
// contains a text, its code sends the newest row first.
func relay(reversesIn string) step {
	return func(t *testing.T, c *minikafka.Cluster) {
		topic, client := newTopic(c, "rows"), producer(t, c, kgo.UnknownTopicRetries(-1))
		rows := []string{"row-0", "row-1"}
		order := []int{0, 1}
		if strings.Contains(t.Name(), reversesIn) {
			slices.Reverse(order)
		}
		results := make([]error, len(rows))
		var pending sync.WaitGroup
		for _, i := range order {
			pending.Add(1)
			client.Produce(t.Context(), &kgo.Record{Topic: topic, Key: []byte("ann"), Value: []byte(rows[i])}, func(_ *kgo.Record, err error) {
				results[i] = err
				pending.Done()
			})
			time.Sleep(time.Second) // The time is virtual.
		}
		pending.Wait()
		for i, row := range rows {
			c.Sent(topic, row, results[i])
		}
	}
}

const swappedRows = `Not tested: the order of rows-\w+, because Sent got "row-0" before "row-1", but the run `

// swapSubjects call Sent too late for a finding about the order.
var swapSubjects = map[string]subject{
	"late calls in order":     {test: relay("no run"), options: strictly(noGaps), passes: true, want: "were fine"},
	"swap in each run":        {test: relay(""), options: refusals, passes: true, want: swappedRows + `without-faults stored "row-1" before "row-0"`, once: "Not tested"},
	"swap after an accident":  {test: relay("@"), options: earlyCrash, want: swappedRows + "crash-before-replication@rows"},
	"swap that is acceptable": {test: relay(""), passes: true, options: onlyWith("pause", minikafka.ExploreOptions{FailOn: noGaps.FailOn, Accept: []string{"reordered"}})},
}
