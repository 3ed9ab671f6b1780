package basis

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/minikafka/minikafka/internal/base/immutable"
)

// Totals are numbers of acknowledged records. A value never changes, so that each report on a shared cluster need not copy
// those of all earlier tests.
type Totals struct{ bySource, byProducer immutable.Map }

// Total is the number of records from a source.
type Total struct {
	Source
	Count int64
}

// Plus returns the totals with further records.
func (t *Totals) Plus(from Source, count int64) *Totals {
	producer := fmt.Sprintf("%#v", from.Producer)
	return &Totals{
		bySource:   plus(t.bySource, strconv.Quote(from.Topic)+producer, Total{from, count}),
		byProducer: plus(t.byProducer, producer, Total{Source{Producer: from.Producer}, count}),
	}
}

func plus(m immutable.Map, key string, more Total) immutable.Map {
	before, _ := m.Get(key).(Total)
	more.Count += before.Count
	return m.With(key, more)
}

// Only returns the totals of some topics.
func (t *Totals) Only(topics []string) *Totals {
	if t == nil {
		return nil
	}
	only := &Totals{}
	for _, topic := range slices.Compact(slices.Sorted(slices.Values(topics))) {
		for _, total := range totalsWith(t.bySource, strconv.Quote(topic)) {
			only = only.Plus(total.Source, total.Count)
		}
	}
	return only
}

// BySource returns a total for each producer in each topic.
func (t *Totals) BySource() []Total { return totalsWith(t.bySource, "") }

// ByProducer returns a total for each producer. These have no topic.
func (t *Totals) ByProducer() []Total { return totalsWith(t.byProducer, "") }

func totalsWith(m immutable.Map, prefix string) (totals []Total) {
	for value := range m.Values(prefix) {
		totals = append(totals, value.(Total))
	}
	return totals
}
