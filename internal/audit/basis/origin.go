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

// Origins are the numbers of records from each origin.
type Origins map[Origin]int64

// Add adds other numbers to these, which may be nil, and returns them.
func (o Origins) Add(other Origins) Origins {
	if o == nil && len(other) > 0 {
		o = Origins{}
	}
	for origin, n := range other {
		o[origin] += n
	}
	return o
}
