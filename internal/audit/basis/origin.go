package basis

import "github.com/minikafka/minikafka/log"

// Origin is where records come from.
type Origin struct {
	Topic, Group string
	Partition    log.PartitionID // with the topic's id, because a name can be used again
	// What is the name of a rule, or of the thing that Number counts.
	What   string
	Number int64
}

// Origins are numbers of records.
type Origins map[Origin]int64

// Add adds other counts to these, which may be nil, and returns them.
func (c Origins) Add(other Origins) Origins {
	if c == nil && len(other) > 0 {
		c = Origins{}
	}
	for key, n := range other {
		c[key] += n
	}
	return c
}
