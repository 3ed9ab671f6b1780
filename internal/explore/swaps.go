package explore

import (
	"cmp"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/explore/run"
)

// swap is a pair of records that a run has stored in another order than that of their calls of Sent.
type swap struct {
	run string
	// ids are in the order of the calls.
	ids [2]string
	// topic is one of the run's topics. They have their real names, because a later run may change the aliases.
	topic  string
	topics []string
}

// noteSwaps keeps the swaps of a run, which count even if a repetition takes its place in the report.
func (e *explorer) noteSwaps(r *run.Result) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for topic, sends := range r.Sends {
		if sends.Swapped != [2]string{} {
			e.swaps = append(e.swaps, swap{r.Report.Name, sends.Swapped, r.Names.Real(topic), lists.Map(r.Topics, r.Names.Real)})
		}
	}
}

// firstSwap returns the first swap in a topic, which is named by its alias if it has one.
func (e *explorer) firstSwap(topic string) (swap, bool) {
	for _, s := range e.swaps {
		if cmp.Or(e.aliases.Match(s.topics)[s.topic], s.topic) == topic {
			return s, true
		}
	}
	return swap{}, false
}
