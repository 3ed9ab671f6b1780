package broker

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/share"
)

// queueAllowed is the config of topics that may be dead-letter queues.
const queueAllowed = "errors.deadletterqueue.group.enable"

var errQueue = errors.New("broker: no dead-letter queue")

// bury writes records that the group has given up on to its dead-letter queue, if it has one
// (KIP-1191, ShareGroupDLQStateManager). They are archived even if that fails.
func (p *SharePartition) bury(dead []share.DeadRecords) {
	b, group := p.b, p.b.GroupValues(p.name.Group)
	queue := group.Value("errors.deadletterqueue.topic.name")
	if len(dead) == 0 || queue == "" || b.Image().Features["share.version"] < 2 {
		return
	}
	ctx, cancel := context.WithTimeout(b.Ctx, persistWithin)
	defer cancel()
	partitions, err := b.openQueue(ctx, queue)
	if err != nil {
		dead = nil
	}
	for _, d := range dead {
		letters, failed := p.letters(d, group.Value("errors.deadletterqueue.copy.record.enable") == "true")
		if failed == nil {
			failed = b.write(ctx, queue, p.name.Partition%partitions, letters)
		}
		err = errors.Join(err, failed)
	}
	if err != nil {
		b.Logger.Warn("records are missing in the dead-letter queue", "group", p.name.Group, "queue", queue, "error", err)
	}
}

// openQueue checks the topic, or creates it if that is allowed, and returns how many partitions
// it has.
func (b *Broker) openQueue(ctx context.Context, name string) (partitions int32, err error) {
	v := b.Values(b.Image())
	if prefix, _ := v.Value("errors.deadletterqueue.topic.name.prefix"); !strings.HasPrefix(name, prefix) {
		return 0, fmt.Errorf("%w: its name does not begin with %s", errQueue, prefix)
	}
	if b.Image().Topics[name] == nil && v.Bool("errors.deadletterqueue.auto.create.topics.enable") {
		b.CreateMissing(ctx, election.NewTopic{
			Name: name, Partitions: -1, ReplicationFactor: -1,
			Configs: map[string]string{queueAllowed: "true", "message.timestamp.type": "CreateTime"},
		})
	}
	m := b.Image()
	t := m.Topics[name]
	switch {
	case t == nil:
		return 0, fmt.Errorf("%w: the topic does not exist", errQueue)
	case !b.TopicSettings(m, t).deadLetters:
		return 0, fmt.Errorf("%w: the topic lacks %s=true", errQueue, queueAllowed)
	}
	return int32(len(t.Partitions)), nil
}

// letters are the records of a dead-letter queue for a range. They say in their headers which
// records they stand for, and with whole they have their keys and values.
func (p *SharePartition) letters(dead share.DeadRecords, whole bool) ([]log.Record, error) {
	why := "Offset delivery count exceeded the threshold."
	if dead.Rejected {
		why = "Offset rejected by client."
	}
	letters := make([]log.Record, dead.Last-dead.First+1)
	for i := range letters {
		letters[i].Timestamp = time.Now().UnixMilli()
		for _, h := range [][2]string{
			{"topic", p.Replica.Topic()},
			{"partition", fmt.Sprint(p.name.Partition)},
			{"offset", strconv.FormatInt(dead.First+int64(i), 10)},
			{"group", p.name.Group},
			{"delivery.count", strconv.Itoa(dead.DeliveryCount)},
			{"message", why},
		} {
			letters[i].Headers = append(letters[i].Headers, log.Header{Key: "__dlq.errors." + h[0], Value: []byte(h[1])})
		}
	}
	if !whole {
		return letters, nil
	}
	l := p.Replica.Log() // A record that has been deleted meanwhile gets a letter without a copy.
	for b, err := range l.Batches(dead.First, l.HighWatermark()) {
		if err != nil {
			return nil, err
		}
		if b.BaseOffset > dead.Last {
			break
		}
		records, err := log.Records(*b, 0)
		if err != nil {
			return nil, err
		}
		for _, r := range records {
			if dead.First <= r.Offset && r.Offset <= dead.Last {
				letter := &letters[r.Offset-dead.First]
				letter.Key, letter.Value = r.Key, r.Value
			}
		}
	}
	return letters, nil
}

// write appends records to a partition that any broker may lead, until that succeeds. It uses
// several batches if one would be too large.
func (b *Broker) write(ctx context.Context, topic string, partition int32, records []log.Record) error {
	raw, err := log.BuildBatch(records, log.BatchOptions{ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1})
	if err != nil {
		return err
	}
	batch, _, err := log.ParseBatch(raw)
	if err != nil {
		return err
	}
	b.Retry(ctx, func() bool {
		unreached := b.AtLeader(ctx, topic, partition, func(ctx context.Context, leader *Broker) {
			var r *replication.Replica
			if _, r, err = leader.Partition(leader.Image(), topic, partition); err == nil {
				err = leader.Append(ctx, r, batch)
			}
		})
		err = errors.Join(err, unreached)
		return err == nil || !kerr.IsRetriable(kerr.ErrorForCode(ErrorCode(err)))
	})
	if half := len(records) / 2; half > 0 && errors.Is(err, log.ErrMessageTooLarge) {
		return errors.Join(b.write(ctx, topic, partition, records[:half]), b.write(ctx, topic, partition, records[half:]))
	}
	return err
}
