package proxy

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/errorcode"
)

// Quorum asks for the state of the controllers' log.
func (p *Proxy) Quorum(ctx context.Context) (*kmsg.DescribeQuorumResponseTopicPartition, error) {
	t := kmsg.DescribeQuorumRequestTopic{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}
	resp, err := p.Ask(ctx, AnyBroker, &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{t}})
	if err != nil {
		return nil, err
	}
	r := resp.(*kmsg.DescribeQuorumResponse)
	if r.ErrorCode != 0 || len(r.Topics) == 0 || len(r.Topics[0].Partitions) == 0 {
		return nil, errors.Join(errors.New("proxy: the brokers do not describe the quorum"), errorcode.Err(r.ErrorCode))
	}
	of := &r.Topics[0].Partitions[0]
	return of, errorcode.Err(of.ErrorCode)
}

// Metadata asks for topics; without any, for all. A broker that is cut off from the controllers
// knows old leaders, so the one that has most of their log is asked, if they say which.
func (p *Proxy) Metadata(ctx context.Context, topics ...string) (*kmsg.MetadataResponse, error) {
	if quorum, err := p.Quorum(ctx); err == nil && len(quorum.Observers) > 0 {
		p.answered.Store(slices.MaxFunc(quorum.Observers, func(a, b kmsg.DescribeQuorumResponseTopicPartitionReplicaState) int {
			return cmp.Or(cmp.Compare(a.LogEndOffset, b.LogEndOffset), cmp.Compare(a.LastFetchTimestamp, b.LastFetchTimestamp))
		}).ReplicaID)
	}
	return p.MetadataOf(ctx, AnyBroker, topics...)
}

// MetadataOf asks one broker for topics; without any, for all.
func (p *Proxy) MetadataOf(ctx context.Context, broker int32, topics ...string) (*kmsg.MetadataResponse, error) {
	q := kmsg.NewPtrMetadataRequest()
	for _, t := range topics {
		q.Topics = append(q.Topics, kmsg.MetadataRequestTopic{Topic: &t})
	}
	resp, err := p.Ask(ctx, broker, q)
	if err == nil {
		err = p.redirect(resp)
	}
	if err != nil {
		return nil, err
	}
	return resp.(*kmsg.MetadataResponse), nil
}
