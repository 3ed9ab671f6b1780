package proxy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine"
)

// Quorum asks for the state of the controllers' log.
func (p *Proxy) Quorum(ctx context.Context) (*kmsg.DescribeQuorumResponseTopicPartition, error) {
	t := kmsg.DescribeQuorumRequestTopic{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}
	resp, err := engine.AskOnce[*kmsg.DescribeQuorumResponse](ctx, p.Asker(AnyBroker), &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{t}})
	if err != nil {
		return nil, fmt.Errorf("proxy: the brokers do not describe the quorum: %w", err)
	}
	return &resp.Topics[0].Partitions[0], nil
}

// Metadata asks for topics; without any, for all. It retries, but an unknown topic fails at once.
func (p *Proxy) Metadata(ctx context.Context, topics ...string) (m *kmsg.MetadataResponse, err error) {
	err = p.Retry(ctx, "the metadata", func(ctx context.Context) (err error) {
		m, err = p.newestMetadata(ctx, topics...)
		if len(topics) > 0 {
			return engine.OfTopic(strings.Join(topics, ", "), err)
		}
		return err
	})
	return m, err
}

// newestMetadata asks once. A broker that is cut off from the controllers knows old leaders, so the one that has most
// of their log is asked, if they say which.
func (p *Proxy) newestMetadata(ctx context.Context, topics ...string) (*kmsg.MetadataResponse, error) {
	if quorum, err := p.Quorum(ctx); err == nil && len(quorum.Observers) > 0 {
		p.answered.Store(slices.MaxFunc(quorum.Observers, func(a, b kmsg.DescribeQuorumResponseTopicPartitionReplicaState) int {
			return cmp.Or(cmp.Compare(a.LogEndOffset, b.LogEndOffset), cmp.Compare(a.LastFetchTimestamp, b.LastFetchTimestamp))
		}).ReplicaID)
	}
	return p.MetadataOf(ctx, AnyBroker, topics...)
}

// MetadataOf asks one broker once for topics; without any, for all. If a topic has an error, it also returns the response.
func (p *Proxy) MetadataOf(ctx context.Context, broker int32, topics ...string) (*kmsg.MetadataResponse, error) {
	q := kmsg.NewPtrMetadataRequest()
	for _, t := range topics {
		q.Topics = append(q.Topics, kmsg.MetadataRequestTopic{Topic: &t})
	}
	m, err := engine.AskOnce[*kmsg.MetadataResponse](ctx, p.Asker(broker), q)
	if m == nil {
		return nil, err
	}
	return m, cmp.Or(p.redirect(m), err)
}
