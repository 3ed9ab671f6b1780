package broker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/server/internal/share"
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
	if err == nil {
		letters := p.letters(dead)
		if group.Value("errors.deadletterqueue.copy.record.enable") == "true" {
			err = p.copyRecords(letters)
		}
		err = errors.Join(err, b.write(ctx, queue, p.name.Partition%partitions, letters))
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
	if b.Image().Topics.Get(name) == nil && v.Bool("errors.deadletterqueue.auto.create.topics.enable") {
		b.CreateMissing(ctx, election.NewTopic{
			Name: name, Partitions: -1, ReplicationFactor: -1,
			Configs: map[string]string{queueAllowed: "true", "message.timestamp.type": "CreateTime"},
		})
	}
	m := b.Image()
	t := m.Topics.Get(name)
	switch {
	case t == nil:
		return 0, fmt.Errorf("%w: the topic does not exist", errQueue)
	case !b.TopicSettings(m, t).deadLetters:
		return 0, fmt.Errorf("%w: the topic lacks %s=true", errQueue, queueAllowed)
	}
	return int32(len(t.Partitions)), nil
}

// letters returns a record of the dead-letter queue for each dead record. They have the offsets of the dead records,
// and are sorted by them.
func (p *SharePartition) letters(dead []share.DeadRecords) (letters []log.Record) {
	for _, d := range dead {
		for offset := d.First; offset <= d.Last; offset++ {
			letters = append(letters, p.letter(d, offset))
		}
	}
	slices.SortFunc(letters, byOffset)
	return letters
}

func byOffset(a, b log.Record) int { return cmp.Compare(a.Offset, b.Offset) }

// letter returns a record whose headers say which dead record it stands for.
func (p *SharePartition) letter(dead share.DeadRecords, offset int64) log.Record {
	why := "Offset delivery count exceeded the threshold."
	if dead.Rejected {
		why = "Offset rejected by client."
	}
	letter := log.Record{Offset: offset, Timestamp: time.Now().UnixMilli()}
	for _, h := range [][2]string{
		{"topic", p.Replica.Topic()},
		{"partition", fmt.Sprint(p.name.Partition)},
		{"offset", strconv.FormatInt(offset, 10)},
		{"group", p.name.Group},
		{"delivery.count", strconv.Itoa(dead.DeliveryCount)},
		{"message", why},
	} {
		letter.Headers = append(letter.Headers, log.Header{Key: "__dlq.errors." + h[0], Value: []byte(h[1])})
	}
	return letter
}

// copyRecords gives letters the keys and values of their dead records, unless those have been deleted meanwhile.
func (p *SharePartition) copyRecords(letters []log.Record) error {
	l := p.Replica.Log()
	for b, err := range l.Batches(letters[0].Offset, l.HighWatermark()) {
		if err != nil {
			return err
		}
		if b.BaseOffset > letters[len(letters)-1].Offset {
			break
		}
		records, err := log.Records(*b, 0)
		if err != nil {
			return err
		}
		for _, r := range records {
			if i, dead := slices.BinarySearchFunc(letters, r, byOffset); dead {
				letters[i].Key, letters[i].Value = r.Key, r.Value
			}
		}
	}
	return nil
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
