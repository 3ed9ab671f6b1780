package producertest

import (
	"fmt"

	"github.com/minikafka/minikafka/internal/base/english"
	"github.com/minikafka/minikafka/internal/explore/run"
)

// contents is what a run has left in the topic.
type contents struct {
	// partitions counts those with records.
	partitions int
	// hasKeys is set if a record has a key.
	hasKeys bool
	// empty counts the records without a key, a value or a header.
	empty int
}

func contentsOf(result *run.Result, topic string) contents {
	c := contents{partitions: len(result.Layouts[topic].Placement)}
	for _, record := range result.Outputs[topic].Records.All() {
		switch {
		case record.Key != "":
			c.hasKeys = true
		case record.Value == "" && record.Headers == "":
			c.empty++
		}
	}
	return c
}

// noteOnEmptyRecords returns a line if the topic has got any. They can be a client's internal markers.
func (x *tester) noteOnEmptyRecords() []string {
	jobs, _ := split(x.jobs, func(j *job) bool { return j.empty > 0 })
	if len(jobs) == 0 {
		return nil
	}
	empty := 0
	for _, j := range jobs {
		empty += j.empty
	}
	return []string{fmt.Sprintf("Note on the %s: The topic got %s that the test did not ask for.", runsInWords(jobs), english.Plural(empty, "empty record"))}
}
