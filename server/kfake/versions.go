package kfake

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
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
	answer, err := c.workWithinVersions(r)
	if m, is := answer.(*kmsg.MetadataResponse); is && listsTopics(r.Body) {
		m.Topics = slices.DeleteFunc(m.Topics, func(t kmsg.MetadataResponseTopic) bool { return t.IsInternal })
	}
	return answer, err
}

// workWithinVersions applies [MaxVersions].
func (c *Cluster) workWithinVersions(r *faults.Request) (kmsg.Response, error) {
	versions := c.config.versions
	if versions == nil {
		return r.Work()
	}
	if most, _ := versions.LookupMaxKeyVersion(r.Body.Key()); r.Body.GetVersion() > most && r.Body.Key() != kmsg.ApiVersions.Int16() {
		return nil, kerr.UnsupportedVersion
	}
	answer, err := r.Work()
	if offer, is := answer.(*kmsg.ApiVersionsResponse); is {
		var keys []kmsg.ApiVersionsResponseApiKey
		for _, key := range offer.ApiKeys {
			most, _ := versions.LookupMaxKeyVersion(key.ApiKey)
			if key.MaxVersion = min(key.MaxVersion, most); key.MaxVersion >= key.MinVersion {
				keys = append(keys, key)
			}
		}
		offer.ApiKeys = keys
	}
	return answer, err
}
