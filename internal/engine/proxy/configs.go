package proxy

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/internal/engine"
)

// Configs returns the configs of topics, by topic: those with the names, or all. With overrides, it returns only
// those that are set on the topics themselves.
// It leaves out the topics whose configs it cannot read, and returns the error of one of them.
func (p *Proxy) Configs(ctx context.Context, topics []string, overrides bool, names ...string) (map[string]map[string]string, error) {
	q := kmsg.NewPtrDescribeConfigsRequest()
	for _, topic := range topics {
		q.Resources = append(q.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, ConfigNames: names,
		})
	}
	all := map[string]map[string]string{}
	var final error
	err := p.Retry(ctx, "the configs of topics", func(ctx context.Context) error {
		resp, failed := p.Ask(ctx, AnyBroker, q)
		if failed != nil {
			return failed
		}
		for _, r := range resp.(*kmsg.DescribeConfigsResponse).Resources {
			switch err := engine.OfTopic(r.ResourceName, errorcode.Err(r.ErrorCode)); {
			case err == nil:
				all[r.ResourceName] = values(r.Configs, overrides)
			case engine.IsFinal(err):
				final = err
			default:
				failed = err
			}
		}
		return failed
	})
	return all, cmp.Or(err, final)
}

func values(configs []kmsg.DescribeConfigsResponseResourceConfig, overrides bool) map[string]string {
	all := map[string]string{}
	for _, c := range configs {
		if !overrides || c.Source == kmsg.ConfigSourceDynamicTopicConfig {
			all[c.Name] = *cmp.Or(c.Value, new(""))
		}
	}
	return all
}
