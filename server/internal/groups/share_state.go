package groups

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/coordinator/timeline"
	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// initializeAgain is the delay before a partition's initialization is requested again.
const initializeAgain = 30 * time.Second

// ShareInitialization is a request to the share coordinator to initialize partitions.
type ShareInitialization struct {
	Group      string
	StateEpoch int32
	Partitions []SharePartition
}

// SharePartition is a partition of a share group. Start is its start offset, or -1 to use
// share.auto.offset.reset.
type SharePartition struct {
	Topic     log.TopicID
	Name      string
	Partition int32
	Start     int64
}

// initialize returns the partitions of subscribed topics that the share coordinator has
// to initialize, and notes that it is asked to
// (maybeCreateInitializeShareGroupStateRequest).
func (b *beat) initialize() *ShareInitialization {
	g, s := b.group, b.shard
	states := g.states.Get()
	again := b.now.Sub(s.asked[g.groupID]) >= initializeAgain
	next := states.clone()
	wanted := &ShareInitialization{Group: g.groupID, StateEpoch: b.epoch}
	for _, name := range g.view(b.updated).topics() {
		t := s.ctx.Image().Topics.Get(name)
		if t == nil {
			continue
		}
		for n := range int32(len(t.Partitions)) {
			if states.initialized.has(t.ID, n) || states.initializing.has(t.ID, n) && !again {
				continue
			}
			p := SharePartition{t.ID, name, n, -1}
			wanted.Partitions = append(wanted.Partitions, p)
			next.initializing.add(p)
			delete(next.deleting, t.ID)
		}
	}
	if len(wanted.Partitions) == 0 {
		return nil
	}
	s.asked[g.groupID] = b.now
	if !next.equal(states) {
		b.add(g.statesRecord(next))
	}
	return wanted
}

// changeStates persists a change of a share group's states. A group that has been deleted
// meanwhile is left alone.
func (s *Shard) changeStates(group string, change func(*shareStates)) (coordinator.Outcome, error) {
	g, err := s.modern(group, share, timeline.Latest)
	if err != nil {
		return coordinator.Outcome{}, nil //nolint:nilerr // See above.
	}
	next := g.states.Get().existing(s.ctx.Image())
	change(next)
	if next.equal(g.states.Get()) {
		return coordinator.Outcome{}, nil
	}
	return coordinator.Outcome{Records: []coordinator.Record{g.statesRecord(next)}}, nil
}

// SharesInitialized reports which partitions the share coordinator has initialized, and
// which not (initializeShareGroupState, uninitializeShareGroupState).
func (s *Shard) SharesInitialized(group string, done, failed []SharePartition) (coordinator.Outcome, error) {
	return s.changeStates(group, func(states *shareStates) {
		for _, p := range slices.Concat(done, failed) {
			states.initializing.remove(p)
		}
		for _, p := range done {
			if s.ctx.Image().Topics.ByID(p.Topic) != nil {
				states.initialized.add(p)
			}
		}
	})
}

// InitializedShares are the partitions that the share coordinator has initialized for a group, as of an offset of the
// shard's log. There are none for a group that is not a share group (initializedShareGroupPartitions).
func (s *Shard) InitializedShares(group string, asOf int64) []SharePartition {
	g, err := s.modern(group, share, asOf)
	if err != nil {
		return nil
	}
	return g.states.At(asOf).initialized.list()
}

// emptyShare finds a share group without members; GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP.
func (s *Shard) emptyShare(group string) (*modernGroup, error) {
	g, err := s.modern(group, share, timeline.Latest)
	if err == nil && !g.empty() {
		err = refuse(kerr.NonEmptyGroup, "The group %s is not empty.", group)
	}
	return g, err
}

// AlterShareOffsets moves the start offsets of a group without members, which is created
// if it does not exist (GroupMetadataManager.alterShareGroupOffsets). The caller sends
// the initialization to the share coordinator. Errors are GROUP_ID_NOT_FOUND for a group
// of another type, and NON_EMPTY_GROUP.
func (s *Shard) AlterShareOffsets(group string, partitions []SharePartition) (*ShareInitialization, coordinator.Outcome, error) {
	g := s.newModern(group, share)
	if _, ok := s.groups.Get(group); ok {
		var err error
		if g, err = s.emptyShare(group); err != nil {
			return nil, coordinator.Outcome{}, err
		}
	}
	wanted := &ShareInitialization{group, g.epoch.Get(), partitions}
	if len(partitions) == 0 {
		return wanted, coordinator.Outcome{}, nil
	}
	next := g.states.Get().clone()
	for _, p := range partitions {
		next.initializing.add(p)
		delete(next.deleting, p.Topic)
	}
	s.asked[group] = s.ctx.Now()
	return wanted, coordinator.Outcome{Records: []coordinator.Record{g.statesRecord(next)}}, nil
}

// DeleteShareOffsets starts to delete the states of topics of a group without members. It
// returns the partitions to delete in the share coordinator; then call
// [Shard.ShareOffsetsDeleted]. Errors are those of AlterShareOffsets.
func (s *Shard) DeleteShareOffsets(group string, topics []log.TopicID) (map[log.TopicID][]int32, coordinator.Outcome, error) {
	g, err := s.emptyShare(group)
	if err != nil {
		return nil, coordinator.Outcome{}, err
	}
	found := map[log.TopicID][]int32{}
	next := g.states.Get().clone()
	for _, id := range topics {
		t, initialized := next.initialized[id]
		_, deleting := next.deleting[id]
		topic := s.ctx.Image().Topics.ByID(id)
		switch {
		case initialized:
			found[id] = t.partitions
			next.deleting[id] = t.name
			delete(next.initialized, id)
		case deleting && topic != nil: // The deletion is retried.
			for p := range topic.Partitions {
				found[id] = append(found[id], int32(p))
			}
		}
	}
	if len(found) == 0 {
		return nil, coordinator.Outcome{}, nil
	}
	return found, coordinator.Outcome{Records: []coordinator.Record{g.statesRecord(next)}}, nil
}

// DeleteShareGroupOffsets is [Shard.DeleteShareOffsets] for all topics, before a group is deleted
// (shareGroupBuildPartitionDeleteRequest). It finds nothing in other groups, or one with members. If
// the deletion fails, the next member initializes the partitions again.
func (s *Shard) DeleteShareGroupOffsets(group string) ([]SharePartition, coordinator.Outcome, error) {
	g, err := s.emptyShare(group)
	if err != nil {
		return nil, coordinator.Outcome{}, nil //nolint:nilerr // DeleteGroups answers for these.
	}
	image := s.ctx.Image()
	states := g.states.Get().existing(image)
	found := append(states.initialized.list(), states.initializing.list()...)
	for id, name := range states.deleting { // The deletion is retried.
		for p := range image.Topics.ByID(id).Partitions {
			found = append(found, SharePartition{id, name, int32(p), -1})
		}
	}
	if len(found) == 0 {
		return nil, coordinator.Outcome{}, nil
	}
	next := &shareStates{shareTopics{}, shareTopics{}, map[log.TopicID]string{}}
	for _, p := range found {
		next.deleting[p.Topic] = p.Name
	}
	return found, coordinator.Outcome{Records: []coordinator.Record{g.statesRecord(next)}}, nil
}

// ShareOffsetsDeleted reports that the states of topics are deleted.
func (s *Shard) ShareOffsetsDeleted(group string, topics []log.TopicID) (coordinator.Outcome, error) {
	return s.changeStates(group, func(states *shareStates) {
		for _, id := range topics {
			delete(states.deleting, id)
		}
	})
}

// ShareGroupDescribe describes share groups as of an offset of the shard's log
// (GroupMetadataManager.shareGroupDescribe).
func (s *Shard) ShareGroupDescribe(id string, asOf int64) kmsg.ShareGroupDescribeResponseGroup {
	d := kmsg.NewShareGroupDescribeResponseGroup()
	d.GroupID = id
	g, err := s.modern(id, share, asOf)
	if err != nil {
		d.ErrorCode, d.ErrorMessage = kerr.GroupIDNotFound.Code, new(err.Error())
		return d
	}
	d.GroupState, d.GroupEpoch, d.AssignmentEpoch = g.group().state(asOf), g.epoch.At(asOf), g.targetOf.At(asOf).epoch
	d.Assignor = assignor.Simple{}.Name()
	for _, m := range g.membersAt(asOf) {
		a := kmsg.NewShareGroupDescribeResponseGroupMember()
		a.MemberID, a.RackID, a.MemberEpoch = m.id, m.rackID, m.epoch
		a.ClientID, a.ClientHost, a.SubscribedTopicNames = m.clientID, m.clientHost, m.topics
		for _, t := range described(m.assigned.assignment(), s.ctx.Image()).TopicPartitions {
			a.Assignment.TopicPartitions = append(a.Assignment.TopicPartitions, kmsg.ShareGroupDescribeResponseGroupMemberAssignmentTopicPartition(t))
		}
		d.Members = append(d.Members, a)
	}
	return d
}
