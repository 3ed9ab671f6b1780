package engine

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Subscriptions asks a coordinator for the topics to which the members of a group subscribe by name, by their ids.
// It knows none for a streams group.
func (s *Stage) Subscriptions(ctx context.Context, coordinator int32, group, groupType string) (map[string][]string, error) {
	ids := []string{group}
	var q kmsg.Request = &kmsg.DescribeGroupsRequest{Version: 5, Groups: ids}
	switch groupType {
	case "consumer":
		q = &kmsg.ConsumerGroupDescribeRequest{Groups: ids}
	case "share":
		q = &kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: ids}
	}
	topics := map[string][]string{}
	resp, err := AskOnce[kmsg.Response](ctx, s.Asker(coordinator), q)
	if err != nil {
		return nil, err
	}
	switch resp := resp.(type) {
	case *kmsg.DescribeGroupsResponse:
		for _, m := range resp.Groups[0].Members {
			topics[m.MemberID] = classicTopics(m.ProtocolMetadata)
		}
	case *kmsg.ConsumerGroupDescribeResponse:
		for _, m := range resp.Groups[0].Members {
			topics[m.MemberID] = m.SubscribedTopics
		}
	case *kmsg.ShareGroupDescribeResponse:
		for _, m := range resp.Groups[0].Members {
			topics[m.MemberID] = m.SubscribedTopicNames
		}
	}
	return topics, nil
}

// classicTopics reads a subscription as version 0, as Kafka's coordinator does. kafka-go names version 1, but leaves out its fields.
func classicTopics(subscription []byte) []string {
	version0 := []byte{0, 0}
	if len(subscription) < len(version0) {
		return nil
	}
	var metadata kmsg.ConsumerMemberMetadata
	if metadata.ReadFrom(append(version0, subscription[len(version0):]...)) != nil {
		return nil
	}
	return metadata.Topics
}
