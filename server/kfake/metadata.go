package kfake

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/faults"
)

// listsTopics reports whether a request asks for all topics.
func listsTopics(q kmsg.Request) bool {
	m, is := q.(*kmsg.MetadataRequest)
	return is && (m.Topics == nil || m.Version == 0 && len(m.Topics) == 0)
}

// work lets the broker answer a request. Lists of topics leave out internal ones, which kfake does not have.
func (c *Cluster) work(r *faults.Request) (kmsg.Response, error) {
	answer, err := r.Work()
	if m, is := answer.(*kmsg.MetadataResponse); is && listsTopics(r.Body) {
		m.Topics = slices.DeleteFunc(m.Topics, func(t kmsg.MetadataResponseTopic) bool { return t.IsInternal })
	}
	return answer, err
}
