package broker

import (
	"context"
	"encoding/base64"
	"fmt"
	"math"
	"sync"
	"unicode/utf16"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/internal/coordinator"
	"github.com/minikafka/minikafka/server/internal/groups"
	"github.com/minikafka/minikafka/server/internal/sharecoordinator"
	"github.com/minikafka/minikafka/server/internal/transactions"
)

// NewCoordinators makes the coordinators of groups, transactions and share groups. Each
// has a shard for every partition of its internal topic that this broker leads. finish
// ends a transaction whose outcome is committed.
func (b *Broker) NewCoordinators(finish func(ctx context.Context, b *Broker, partition int32, d transactions.Decision)) {
	v := b.Static
	ofGroups := groups.Config{Settings: b.Settings, Group: b.GroupValues, Advise: b.Config.Advise, Offsets: b.Config.Offsets}
	b.Groups = coordinator.New(coordinator.Config[*groups.Shard]{
		Topic: ConsumerOffsets, Logger: b.Logger, Pass: b.PassCoordinators, Lazy: true,
		NewShard:     func(ctx coordinator.Context) *groups.Shard { return groups.New(ctx, ofGroups) },
		Linger:       v.Ms("group.coordinator.append.linger.ms"),
		WriteTimeout: v.Ms("offsets.commit.timeout.ms"),
		LoadBuffer:   int(v.Int("offsets.load.buffer.size")),
		Codec:        log.Codec(v.Int("offsets.topic.compression.codec")),
	})
	ofTransactions := transactions.Config{
		AbortInterval:  v.Ms("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
		ExpireInterval: v.Ms("transaction.remove.expired.transaction.cleanup.interval.ms"),
		Expiration:     v.Ms("transactional.id.expiration.ms"),
		TimedOut:       b.auditTimeout,
		Decided: func(ctx context.Context, partition int32, d transactions.Decision) {
			b.Spawn(func() { finish(ctx, b, partition, d) })
		},
	}
	// Without a WriteTimeout: a step of a transaction waits until it is committed.
	b.Transactions = coordinator.New(coordinator.Config[*transactions.Shard]{
		Topic: TransactionState, Logger: b.Logger, Pass: b.PassCoordinators, Lazy: true,
		NewEpochShard: func(ctx coordinator.Context, epoch int32) *transactions.Shard {
			c := ofTransactions
			c.CoordinatorEpoch = epoch
			return transactions.New(ctx, c)
		},
		Linger:     -1,
		LoadBuffer: int(v.Int("transaction.state.log.load.buffer.size")),
	})
	perSnapshot := int(v.Int("share.coordinator.snapshot.update.records.per.snapshot"))
	b.ShareStates = coordinator.New(coordinator.Config[*sharecoordinator.Shard]{
		Topic: ShareGroupState, Logger: b.Logger, Pass: b.PassCoordinators, Lazy: true,
		NewShard:     func(ctx coordinator.Context) *sharecoordinator.Shard { return sharecoordinator.New(ctx, perSnapshot) },
		Linger:       v.Ms("share.coordinator.append.linger.ms"),
		WriteTimeout: v.Ms("share.coordinator.write.timeout.ms"),
		LoadBuffer:   int(v.Int("share.coordinator.load.buffer.size")),
		Codec:        log.Codec(v.Int("share.coordinator.state.topic.compression.codec")),
	})
}

// CoordinatorPartition returns the partition of an internal topic that holds a key:
// Utils.abs(key.hashCode()) % partitions.
func CoordinatorPartition(key string, partitions int32) int32 {
	var h int32
	for _, c := range utf16.Encode([]rune(key)) {
		h = 31*h + int32(c)
	}
	if h == math.MinInt32 {
		return 0
	}
	return max(h, -h) % partitions
}

// partitionFor is [CoordinatorPartition] for a topic that has the given number of
// partitions if it does not exist yet.
func (b *Broker) partitionFor(topic, key string, partitions int32) int32 {
	if m := b.Image(); m != nil && m.Topics.Get(topic) != nil {
		partitions = int32(len(m.Topics.Get(topic).Partitions))
	}
	return CoordinatorPartition(key, partitions)
}

// GroupPartition returns the partition of __consumer_offsets that holds a group.
func (b *Broker) GroupPartition(group string) int32 {
	return b.partitionFor(ConsumerOffsets, group, b.Settings.OffsetsTopicNumPartitions)
}

// TransactionPartition returns the partition of __transaction_state that holds a
// transactional id.
func (b *Broker) TransactionPartition(id string) int32 {
	return b.partitionFor(TransactionState, id, b.Settings.TransactionStateLogNumPartitions)
}

// shareStatePartition returns the partition of __share_group_state that holds a
// share-partition (SharePartitionKey.asCoordinatorKey).
func (b *Broker) shareStatePartition(p sharecoordinator.Partition) int32 {
	key := fmt.Sprintf("%s:%s:%d", p.Group, base64.RawURLEncoding.EncodeToString(p.Topic[:]), p.Partition)
	return b.partitionFor(ShareGroupState, key, 1)
}

// coordinate loads the partitions of internal topics that this broker leads since the
// new image, and unloads those that it has led before
// (BrokerMetadataPublisher.updateCoordinator). The replicas already have their roles.
func (b *Broker) coordinate(old, m *election.Image) {
	b.coordinateTopic(old, m, ConsumerOffsets, b.Groups, coordinator.NewLog)
	b.coordinateTopic(old, m, ShareGroupState, b.ShareStates, coordinator.NewLog)
	b.coordinateTopic(old, m, TransactionState, b.Transactions, coordinator.NewReplicatedLog)
}

// shards is a [coordinator.Runtime].
type shards interface {
	Lead(number, epoch int32, l coordinator.Log)
	Resign(number, epoch int32)
	Update(m *election.Image)
}

func (b *Broker) coordinateTopic(
	old, m *election.Image, name string, rt shards, open func(*replication.Replica, func() int) coordinator.Log,
) {
	rt.Update(m) // first: new shards read it
	var was *election.Topic
	if old != nil {
		was = old.Topics.Get(name)
	}
	now := m.Topics.Get(name)
	if was != nil && (now == nil || now.ID != was.ID) {
		for n := range was.Partitions {
			rt.Resign(int32(n), math.MaxInt32)
		}
		was = nil
	}
	if now != nil && now != was {
		for n, p := range now.Partitions {
			if was != nil && n < len(was.Partitions) && was.Partitions[n] == p {
				continue
			}
			if p.Leader != b.Config.ID {
				rt.Resign(int32(n), p.LeaderEpoch)
				continue
			}
			id := log.PartitionID{Topic: now.ID, Partition: int32(n)}
			if r := b.Replicas.Replica(id); r != nil {
				rt.Lead(int32(n), p.LeaderEpoch, open(r, func() int { return b.MaxMessageBytes(id.Topic) }))
			}
		}
	}
}

// MaxMessageBytes returns max.message.bytes of a topic.
func (b *Broker) MaxMessageBytes(id log.TopicID) int {
	m := b.Image()
	if t := m.Topics.ByID(id); t != nil {
		return b.TopicSettings(m, t).Rules.MaxMessageBytes
	}
	return math.MaxInt32
}

// Coordinates reports whether this broker leads a partition of an internal topic and
// has loaded its state. It is true for partitions of other topics.
func (b *Broker) Coordinates(topic string, partition int32) bool {
	switch topic {
	case ConsumerOffsets:
		return b.Groups.Serves(partition)
	case TransactionState:
		return b.Transactions.Serves(partition)
	case ShareGroupState:
		return b.ShareStates.Serves(partition)
	}
	return true
}

// CoordinatorsChanged returns channels that are closed when the state of a coordinator
// of this broker may have changed.
func (b *Broker) CoordinatorsChanged() []<-chan struct{} {
	return []<-chan struct{}{b.Groups.Changed(), b.Transactions.Changed(), b.ShareStates.Changed()}
}

// ReadGroups runs op on the shard of a partition of __consumer_offsets, with the offset
// up to which its state is committed, and returns op's answer.
func ReadGroups[T any](r *Request, partition int32, op func(s *groups.Shard, committed int64) (T, error)) (T, error) {
	var answer, none T
	err := r.Broker.Groups.Read(r.Ctx, partition, func(s *groups.Shard, committed int64) (err error) {
		answer, err = op(s, committed)
		return err
	})
	if err != nil {
		return none, err // op may still run if the context has ended.
	}
	return answer, nil
}

// ShareState runs op on this broker's shard of a share-partition, and returns when its
// records are committed.
func (b *Broker) ShareState(
	ctx context.Context, p sharecoordinator.Partition, op func(*sharecoordinator.Shard) (coordinator.Outcome, error),
) error {
	if !b.ShareGroupsEnabled() {
		return kerr.UnsupportedVersion
	}
	return b.ShareStates.Write(ctx, b.shareStatePartition(p), op)
}

// ShareGroupsEnabled reports whether the feature share.version is above 0.
func (b *Broker) ShareGroupsEnabled() bool { return b.Image().Features["share.version"] > 0 }

// Together calls f for 0 to n-1 at the same time, and returns when all have returned.
func Together(n int, f func(int)) {
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { f(i) })
	}
	all.Wait()
}
