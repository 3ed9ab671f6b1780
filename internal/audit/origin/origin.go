// Package origin identifies the records of the audit's findings. Later reports may give a finding another cause or kind, and
// name more or fewer of its records, but its origins stay. So tests that share a cluster know which records others have seen.
package origin

import "github.com/minikafka/minikafka/log"

// Key is where records come from.
type Key struct {
	Topic, Group string
	Partition    log.PartitionID // with the topic's id, because a name can be used again
	// What is the name of a rule, or of the thing that Number counts.
	What   string
	Number int64
}

// Counts are numbers of records.
type Counts map[Key]int64

// Add adds other counts to these, which may be nil, and returns them.
func (c Counts) Add(other Counts) Counts {
	if c == nil && len(other) > 0 {
		c = Counts{}
	}
	for key, n := range other {
		c[key] += n
	}
	return c
}
