package shareapi

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups"
	"github.com/minikafka/minikafka/server/internal/sharecoordinator"
)

// initializeWithin is how long the answer to a member's first heartbeat waits for partitions
// that are new to its group.
const initializeWithin = 2 * time.Second

// ShareGroupHeartbeat serves ShareGroupHeartbeat (76), version 1. With it a member joins and
// leaves a share group and gets its assignment.
//
// Partitions that are new to the group must first be initialized at the share coordinator.
// Kafka answers the first heartbeat before that, and the member gets them with its next one.
// Here the first answer waits shortly.
func ShareGroupHeartbeat(r *broker.Request, q *kmsg.ShareGroupHeartbeatRequest) (kmsg.Response, error) {
	resp, err := shareHeartbeat(r, q)
	if err != nil {
		resp = q.ResponseKind().(*kmsg.ShareGroupHeartbeatResponse)
		resp.ErrorCode, resp.ErrorMessage = broker.ErrorCode(err), broker.ErrorMessage(err)
	}
	return resp, broker.Ended(r.Ctx)
}

func shareHeartbeat(r *broker.Request, q *kmsg.ShareGroupHeartbeatRequest) (*kmsg.ShareGroupHeartbeatResponse, error) {
	if !r.Broker.ShareGroupsEnabled() {
		return nil, kerr.UnsupportedVersion
	}
	if q.MemberID == "" || len(q.MemberID) > maxMemberID {
		return nil, kerr.InvalidRequest
	}
	if err := groups.CheckShareHeartbeat(q); err != nil {
		return nil, err
	}
	a, err := heartbeat(r, q)
	if err != nil || a.initialized == nil || q.MemberEpoch != 0 {
		return a.resp, err
	}
	select {
	case <-a.initialized:
	case <-time.After(initializeWithin):
		return a.resp, nil
	case <-r.Ctx.Done():
		return nil, r.Ctx.Err()
	}
	next := *q
	next.MemberEpoch = a.resp.MemberEpoch
	if again, err := heartbeat(r, &next); err == nil {
		return again.resp, nil
	}
	return a.resp, nil
}

// heartbeatAnswer is the answer to a heartbeat and the partitions to initialize, if any.
type heartbeatAnswer struct {
	resp        *kmsg.ShareGroupHeartbeatResponse
	fresh       *groups.ShareInitialization
	initialized chan struct{} // closed when the initialization has ended; nil without one
}

// heartbeat passes a heartbeat to the group, and starts the initialization that it asks for. The group relies on that,
// and does not ask again for a long time. So heartbeat continues even if the client hangs up.
func heartbeat(r *broker.Request, q *kmsg.ShareGroupHeartbeatRequest) (heartbeatAnswer, error) {
	a, err := coordinator.Write(r.Broker.Ctx, r.Broker.Groups, r.Broker.GroupPartition(q.GroupID),
		func(s *groups.Shard) (a heartbeatAnswer, o coordinator.Outcome, err error) {
			a.resp, a.fresh, o, err = s.ShareGroupHeartbeat(r.Client(), q)
			return a, o, err
		})
	if err != nil || a.fresh == nil {
		return a, err
	}
	a.initialized = make(chan struct{})
	r.Broker.Spawn(func() {
		defer close(a.initialized)
		initializeShares(r.Broker.Ctx, r.Broker, a.fresh)
	})
	return a, nil
}

// initializeShares initializes partitions at the share coordinator and then in their group
// (GroupCoordinatorService.persisterInitialize). It returns the error of each partition.
func initializeShares(ctx context.Context, b *broker.Broker, fresh *groups.ShareInitialization) []error {
	errs := make([]error, len(fresh.Partitions))
	broker.Together(len(errs), func(i int) {
		p := fresh.Partitions[i]
		id := sharecoordinator.Partition{Group: fresh.Group, Topic: p.Topic, Partition: p.Partition}
		_, errs[i] = b.Persist(ctx, id, func(s *sharecoordinator.Shard, _ *sharecoordinator.State) (coordinator.Outcome, error) {
			return s.Initialize(id, fresh.StateEpoch, p.Start)
		})
	})
	var initialized, failed []groups.SharePartition
	for i, p := range fresh.Partitions {
		if errs[i] == nil {
			initialized = append(initialized, p)
			continue
		}
		failed = append(failed, p)
		b.Logger.Warn("a share-partition was not initialized", "group", fresh.Group, "topic", p.Name, "partition", p.Partition, "error", errs[i])
	}
	err := b.Groups.Write(ctx, b.GroupPartition(fresh.Group), func(s *groups.Shard) (coordinator.Outcome, error) {
		return s.SharesInitialized(fresh.Group, initialized, failed)
	})
	if err != nil {
		b.Logger.Warn("a share group could not store which of its partitions are initialized", "group", fresh.Group, "error", err)
	}
	return errs
}
