package election

import (
	"iter"

	"github.com/minikafka/minikafka/internal/base/immutable"
	"github.com/minikafka/minikafka/log"
)

// Topics are the topics of an image. A value never changes, and the zero value is empty.
type Topics struct {
	byName, byID immutable.Map
	inMetrics    immutable.Map // the names, by [nameInMetrics] and the name itself
}

// asTopic returns nil for a missing value.
func asTopic(value any) *Topic {
	t, _ := value.(*Topic)
	return t
}

// Get returns the topic with a name, or nil.
func (ts Topics) Get(name string) *Topic { return asTopic(ts.byName.Get(name)) }

// ByID returns the topic with an id, or nil.
func (ts Topics) ByID(id log.TopicID) *Topic { return asTopic(ts.byID.Get(string(id[:]))) }

// All returns the topics in the order of their names.
func (ts Topics) All() iter.Seq[*Topic] {
	return func(yield func(*Topic) bool) {
		ts.byName.Values("")(func(value any) bool { return yield(asTopic(value)) })
	}
}

// Names returns the sorted names.
func (ts Topics) Names() []string {
	names := []string{}
	for t := range ts.All() {
		names = append(names, t.Name)
	}
	return names
}

// Changes returns both states of each topic that differs in an older image. The first is nil for a new topic, and the second
// for a deleted one. A topic that is created again has another id, and counts as both. Unchanged topics cost no time.
func (ts Topics) Changes(old Topics) iter.Seq2[*Topic, *Topic] {
	return func(yield func(before, after *Topic) bool) {
		ts.byID.Changes(old.byID)(func(before, after any) bool { return yield(asTopic(before), asTopic(after)) })
	}
}

// With returns the topics with a new or a changed one.
func (ts Topics) With(t *Topic) Topics {
	if ts.Get(t.Name) == nil {
		ts.inMetrics = ts.inMetrics.With(nameInMetrics(t.Name)+t.Name, t.Name)
	}
	ts.byName = ts.byName.With(t.Name, t)
	ts.byID = ts.byID.With(string(t.ID[:]), t)
	return ts
}

func (ts Topics) without(t *Topic) Topics {
	ts.inMetrics = ts.inMetrics.Without(nameInMetrics(t.Name) + t.Name)
	ts.byName = ts.byName.Without(t.Name)
	ts.byID = ts.byID.Without(string(t.ID[:]))
	return ts
}
