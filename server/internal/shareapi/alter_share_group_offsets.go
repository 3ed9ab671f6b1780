package shareapi

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// AlterShareGroupOffsets serves AlterShareGroupOffsets (91), version 0. It sets the start offsets
// of a share group without members, and forgets its acknowledgements.
func AlterShareGroupOffsets(r *broker.Request, q *kmsg.AlterShareGroupOffsetsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.AlterShareGroupOffsetsResponse)
	m := r.Broker.Image()
	var known []groups.SharePartition
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			if broker.FindPartition(m, t.Topic, p.Partition) != nil {
				known = append(known, groups.SharePartition{Topic: m.Topics.Get(t.Topic).ID, Name: t.Topic, Partition: p.Partition, Start: p.StartOffset})
			}
		}
	}
	errs, err := alterShares(r, q.GroupID, known)
	if err != nil {
		resp.ErrorCode, resp.ErrorMessage = broker.ErrorCode(err), errorMessage(err)
		return resp, broker.Ended(r.Ctx)
	}
	for _, t := range q.Topics {
		out := kmsg.AlterShareGroupOffsetsResponseTopic{Topic: t.Topic}
		if topic := m.Topics.Get(t.Topic); topic != nil {
			out.TopicID = topic.ID
		}
		for _, p := range t.Partitions {
			err, ok := errs[log.PartitionID{Topic: out.TopicID, Partition: p.Partition}]
			if !ok {
				err = kerr.UnknownTopicOrPartition
			}
			out.Partitions = append(out.Partitions, kmsg.AlterShareGroupOffsetsResponseTopicPartition{
				Partition: p.Partition, ErrorCode: broker.ErrorCode(err), ErrorMessage: errorMessage(err),
			})
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp, broker.Ended(r.Ctx)
}

// alterShares returns the error of each partition.
func alterShares(r *broker.Request, group string, partitions []groups.SharePartition) (map[log.PartitionID]error, error) {
	if err := checkShareGroup(r.Broker, group); err != nil {
		return nil, err
	}
	fresh, err := coordinator.Write(r.Ctx, r.Broker.Groups, r.Broker.GroupPartition(group),
		func(s *groups.Shard) (*groups.ShareInitialization, coordinator.Outcome, error) {
			return s.AlterShareOffsets(group, partitions)
		})
	if err != nil {
		return nil, err
	}
	errs := map[log.PartitionID]error{}
	for i, err := range initializeShares(r.Ctx, r.Broker, fresh) {
		errs[log.PartitionID{Topic: partitions[i].Topic, Partition: partitions[i].Partition}] = err
	}
	return errs, nil
}

func checkShareGroup(b *broker.Broker, group string) error {
	switch {
	case !b.ShareGroupsEnabled():
		return kerr.UnsupportedVersion
	case group == "":
		return kerr.InvalidGroupID
	}
	return nil
}
