package groups

import (
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file reads the embedded protocol of classic consumers: the subscriptions and
// assignments that they exchange through the coordinator (ConsumerProtocol). The data comes
// from clients, so lengths are checked before memory is allocated.

// array reads an array whose elements have at least size bytes each. The reader fails if the
// data is shorter.
func array[T any](b *kbin.Reader, size int, element func() T) []T {
	all := allocate[T](b, b.ArrayLen(), size)
	for i := range all {
		all[i] = element()
	}
	return all
}

// readSubscription reads a subscription. It ignores fields of versions above 3.
func readSubscription(metadata []byte) (*kmsg.ConsumerMemberMetadata, error) {
	b := &kbin.Reader{Src: metadata}
	s := kmsg.ConsumerMemberMetadata{Version: b.Int16(), Topics: array(b, 2, b.String), UserData: b.NullableBytes(), Generation: -1}
	if s.Version >= 1 {
		s.OwnedPartitions = array(b, 6, func() kmsg.ConsumerMemberMetadataOwnedPartition {
			return kmsg.ConsumerMemberMetadataOwnedPartition{Topic: b.String(), Partitions: array(b, 4, b.Int32)}
		})
	}
	if s.Version >= 2 {
		s.Generation = b.Int32()
	}
	if s.Version >= 3 {
		s.Rack = b.NullableString()
	}
	return &s, unreadable("a subscription", b.Complete())
}

// subscribedTopics reads only the topics, which come first in every version.
func subscribedTopics(metadata []byte) ([]string, error) {
	b := &kbin.Reader{Src: metadata}
	b.Int16() // the version
	topics := array(b, 2, b.String)
	b.NullableBytes()
	return topics, unreadable("a subscription", b.Complete())
}

// readAssignment reads an assignment.
func readAssignment(assignment []byte) (*kmsg.ConsumerMemberAssignment, error) {
	b := &kbin.Reader{Src: assignment}
	a := kmsg.ConsumerMemberAssignment{Version: b.Int16()}
	a.Topics = array(b, 6, func() kmsg.ConsumerMemberAssignmentTopic {
		return kmsg.ConsumerMemberAssignmentTopic{Topic: b.String(), Partitions: array(b, 4, b.Int32)}
	})
	a.UserData = b.NullableBytes()
	return &a, unreadable("an assignment", b.Complete())
}
