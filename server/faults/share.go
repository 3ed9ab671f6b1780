package faults

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// shareFetch returns what is carried out of a ShareFetch request of which partitions fail. They
// still join the session, because clients name a partition only once. But they are not read, and
// their acknowledgements fail too.
func (p *plan) shareFetch(q *kmsg.ShareFetchRequest) *kmsg.ShareFetchRequest {
	rest := *q
	rest.Topics = slices.Clone(q.Topics)
	for i := range rest.Topics {
		rest.Topics[i].Partitions = slices.Clone(rest.Topics[i].Partitions)
	}
	for _, errs := range p.errs {
		failed := errs.(*kmsg.ShareFetchResponse).Topics
		for i := range failed {
			refuseAcknowledgements(&rest, &failed[i])
		}
		if unread := p.q.server.Unread; unread != nil {
			unread(failed)
		} else {
			rest.MaxRecords = 0 // the only way to keep another broker from reading
		}
	}
	return &rest
}

// refuseAcknowledgements removes the acknowledgements of failed partitions from a request, and
// answers them with the errors of these partitions.
func refuseAcknowledgements(q *kmsg.ShareFetchRequest, failed *kmsg.ShareFetchResponseTopic) {
	for _, t := range q.Topics {
		if t.TopicID != failed.TopicID {
			continue
		}
		for i := range t.Partitions {
			asked := &t.Partitions[i]
			at := slices.IndexFunc(failed.Partitions, func(p kmsg.ShareFetchResponseTopicPartition) bool { return p.Partition == asked.Partition })
			if at >= 0 && len(asked.AcknowledgementBatches) > 0 {
				asked.AcknowledgementBatches = nil
				failed.Partitions[at].AcknowledgeErrorCode = failed.Partitions[at].ErrorCode
			}
		}
	}
}
