package kfake

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/faults"
)

// work lets the broker answer a request, within [MaxVersions].
func (c *Cluster) work(r *faults.Request) (kmsg.Response, error) {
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
