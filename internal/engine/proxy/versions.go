package proxy

import "github.com/twmb/franz-go/pkg/kmsg"

// Some requests once named one thing, and now have a list. kmsg silently drops the fields that a version lacks.
// Callers use only the newest fields, with one element, and this file translates them.

// fillOlderFields repeats what a request names in the fields of older versions.
func fillOlderFields(q kmsg.Request) {
	switch q := q.(type) {
	case *kmsg.FindCoordinatorRequest:
		q.CoordinatorKey = q.CoordinatorKeys[0]
	case *kmsg.OffsetFetchRequest:
		q.Group = q.Groups[0].Group
	case *kmsg.DeleteTopicsRequest:
		q.TopicNames = []string{*q.Topics[0].Topic}
	}
}

// fillNewerFields repeats what a response of an older version says in the fields of the newest.
func fillNewerFields(resp kmsg.Response) {
	const listsCoordinators, listsGroups = 4, 8 // the versions of Kafka 3.0
	switch r := resp.(type) {
	case *kmsg.FindCoordinatorResponse:
		if r.Version < listsCoordinators {
			r.Coordinators = []kmsg.FindCoordinatorResponseCoordinator{{NodeID: r.NodeID}}
		}
	case *kmsg.OffsetFetchResponse:
		if r.Version >= listsGroups {
			return
		}
		var group kmsg.OffsetFetchResponseGroup
		for _, t := range r.Topics {
			topic := kmsg.OffsetFetchResponseGroupTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, kmsg.OffsetFetchResponseGroupTopicPartition(p))
			}
			group.Topics = append(group.Topics, topic)
		}
		r.Groups = []kmsg.OffsetFetchResponseGroup{group}
	}
}
