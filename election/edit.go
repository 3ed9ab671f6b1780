package election

import (
	"maps"
	"slices"

	"github.com/minikafka/minikafka/log"
)

// controllerOnly is the part of the metadata that brokers do not see.
type controllerOnly struct {
	// NextProducerID is the first id of the next block.
	NextProducerID int64
	// Placed is the number of partitions of user topics that were placed
	// automatically. The next one is placed after them.
	Placed int64
	// Static are the static configs of the active controller. They are part of the
	// metadata so that all controllers, and all restarts, decide alike.
	Static map[string]string
	// Revision is that of the active controller's claim.
	Revision int
	// Offline are the replicas that their brokers have reported as offline.
	Offline map[int32]offline
	// Starting are the brokers that have not joined since the whole cluster started. Unclean
	// elections wait for them.
	Starting []int32
	// NoRemovals is set until a command may have deleted or moved replicas. A snapshot that lacks it promises nothing.
	NoRemovals bool `json:",omitempty"`
}

// offline are the replicas that one broker cannot serve.
type offline struct {
	All        bool
	Partitions []log.PartitionID
}

func (o offline) holds(id log.PartitionID) bool {
	return o.All || slices.Contains(o.Partitions, id)
}

// edit is a copy of an image that a batch of commands changes. Its maps are its own,
// except Topics, ACLs, ClusterConfigs, Features and Static, which are replaced. Brokers,
// topics and partitions are shared with the image: a change replaces them.
type edit struct {
	Image
	controllerOnly
	configRules ConfigRules

	changed bool
	copied  map[log.TopicID]bool // topics whose list of partitions is the edit's own
}

func newEdit(m *Image, h controllerOnly, rules ConfigRules) *edit {
	e := &edit{Image: *m, controllerOnly: h, configRules: rules, copied: map[log.TopicID]bool{}}
	e.Brokers, e.Offline = cloned(m.Brokers), cloned(h.Offline)
	e.BrokerConfigs, e.NamedConfigs = cloned(m.BrokerConfigs), cloned(m.NamedConfigs)
	return e
}

// fork is an edit of this edit that only validates: it is thrown away.
func (e *edit) fork() *edit {
	f := newEdit(&e.Image, e.controllerOnly, e.configRules)
	f.Index = 0
	return f
}

func (e *edit) setBroker(b *Broker) {
	e.Brokers[b.ID] = b
	e.changed = true
}

// setTopic adds or replaces a topic.
func (e *edit) setTopic(t *Topic) {
	e.Topics = e.Topics.With(t)
	e.changed = true
}

func (e *edit) removeTopic(t *Topic) {
	e.Topics = e.Topics.without(t)
	e.changed = true
}

// setPartition replaces partition i of a topic, or appends it.
func (e *edit) setPartition(id log.TopicID, i int, p *Partition) {
	t := e.Topics.ByID(id)
	if !e.copied[id] {
		c := *t
		c.Partitions = slices.Clone(t.Partitions)
		t = &c
		e.setTopic(t)
		e.copied[id] = true
	}
	if i == len(t.Partitions) {
		t.Partitions = append(t.Partitions, p)
	} else {
		t.Partitions[i] = p
	}
	e.changed = true
}

// cloned copies a map; the copy of a nil map is not nil.
func cloned[K comparable, V any](m map[K]V) map[K]V {
	c := make(map[K]V, len(m)+1)
	maps.Copy(c, m)
	return c
}
