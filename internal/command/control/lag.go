package control

import (
	"cmp"
	"slices"

	"github.com/minikafka/minikafka/internal/audit/lag"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

// groupResult is a group in the result of groups.
type groupResult struct {
	cluster.GroupState
	// Lag has the partitions for which the group has an offset, or which a member is assigned.
	Lag []partitionLag `json:"lag"`
}

// partitionLag is how far a group is behind in a partition. A number is -1 if it is unknown.
type partitionLag struct {
	groupOffset
	HighWatermark int64 `json:"high_watermark"`
	Lag           int64 `json:"lag"`
	// Note says why the lag is unknown, or what keeps records from the group.
	Note string `json:"note,omitempty"`
	text string
}

// groups shows all groups, or one, when the records that are on their way count for their lag.
func (e *Executor) groups(req Request) (string, any, error) {
	e.finishReplication()
	return showing(describeGroup, (*engine.Stage).GroupIDs)(e, req)
}

func (e *Executor) finishReplication() {
	if e.stage.Can(engine.SeeInside) { // Otherwise the names of the topics would cost a request.
		_ = e.stage.FinishReplication(e.cluster.Topics()...) // It fails only for a topic that has just been deleted.
	}
}

func describeGroup(c cluster.Cluster, id string) (groupResult, error) {
	g, err := c.Group(id)
	return withLag(c, g), err
}

func withLag(c cluster.Cluster, g cluster.GroupState) groupResult {
	result := groupResult{g, []partitionLag{}}
	for _, o := range positions(g) {
		p := lag.Partition{Topic: o.Topic, Number: o.Partition, Committed: o.Offset}
		highWatermark := int64(-1)
		if s, err := engine.Of(c).PartitionNow(o.Topic, o.Partition); err == nil && s.HighWatermark >= 0 {
			highWatermark = s.HighWatermark
			end := max(highWatermark, s.Log(s.Leader).LogEnd)
			p.Log = &lag.Log{Start: s.LogStart, LastStable: highWatermark, HighWatermark: highWatermark, End: end}
		}
		result.Lag = append(result.Lag, partitionLag{o, highWatermark, p.Lag(), p.Obstacle(), p.String()})
	}
	return result
}

// positions returns a group's offsets, and -1 for assigned partitions without one.
func positions(g cluster.GroupState) (all []groupOffset) {
	if g.Type == "share" { // it commits no offsets
		return nil
	}
	for _, o := range g.Offsets {
		all = append(all, groupOffset{o.Topic, o.Partition, o.Offset})
	}
	for _, m := range g.Members {
		for topic, partitions := range m.Assigned {
			for _, p := range partitions {
				all = append(all, groupOffset{topic, p, g.Offset(topic, p)})
			}
		}
	}
	slices.SortFunc(all, func(a, b groupOffset) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return slices.Compact(all)
}

func (g groupResult) isDead() bool { return g.State == cluster.DeadGroup }

func (g groupResult) String() string {
	g.Offsets = nil // the lag has them
	text := g.GroupState.String()
	for _, p := range g.Lag {
		text += "\n  " + p.text
	}
	return text
}
