package clients_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/IBM/sarama"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/clientsuite"
)

// saramaTransactions has sarama's transactional producer copy through crashes. kafka-go has none.
func saramaTransactions(t *testing.T) {
	t.Parallel()
	c := clientsuite.Copies(t, clientsuite.CopyOptions{}, func(c *minikafka.Cluster) clientsuite.Copier {
		p := &saramaCopier{t: t, c: c}
		p.restart() // When others are fenced.
		return p
	})
	clientsuite.CheckCopies(t, "franz-go", franzCommitted(t, c))
}

// saramaCopier is sarama's producer, and the records that it has yet to copy.
type saramaCopier struct {
	sarama.SyncProducer
	t    *testing.T
	c    *minikafka.Cluster
	left []original
	open int // how many of them are in the open transaction
}

// original is a record to be copied.
type original struct {
	partition int32
	offset    int64
	value     string
}

// restart begins with a new producer, and with what the group has not committed.
func (p *saramaCopier) restart() {
	cfg := saramaConfig(p.c.DialContext)
	cfg.Producer.Idempotent, cfg.Producer.RequiredAcks, cfg.Net.MaxOpenRequests = true, sarama.WaitForAll, 1
	cfg.Producer.Partitioner, cfg.Producer.Return.Successes = sarama.NewManualPartitioner, true
	cfg.Producer.Retry.Max, cfg.Producer.Retry.Backoff = tries, backoff
	cfg.Producer.Transaction.ID = clientsuite.CopyID
	cfg.Producer.Transaction.Retry.Max, cfg.Producer.Transaction.Retry.Backoff = tries, backoff
	producer, err := sarama.NewSyncProducer(p.c.Addrs(), cfg)
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { _ = producer.Close() }) // One of the two is fenced.
	p.SyncProducer, p.left = producer, nil
	g := p.c.Group(clientsuite.CopyGroup)
	for n := range int32(clientsuite.CopyPartitions) {
		for i, r := range p.c.Records(clientsuite.CopyFrom, n) {
			if int64(i) >= g.Offset(clientsuite.CopyFrom, n) {
				p.left = append(p.left, original{n, r.Offset, string(r.Value)})
			}
		}
	}
	slices.SortFunc(p.left, func(a, b original) int { return int(a.offset - b.offset) })
}

// done goes on with another producer when a transaction has failed: whether it was committed is not known.
func (p *saramaCopier) done(err error) error {
	switch {
	case errors.Is(err, sarama.ErrProducerFenced), errors.Is(err, sarama.ErrInvalidProducerEpoch):
		return fmt.Errorf("%w: %w", clientsuite.ErrFenced, err)
	case err != nil:
		p.restart()
	}
	return err
}

func (p *saramaCopier) begin(n int) error {
	if err := p.BeginTxn(); err != nil {
		return err
	}
	p.open = min(n, len(p.left))
	if p.open == 0 {
		return nil
	}
	var copies []*sarama.ProducerMessage
	next := map[int32]*sarama.PartitionOffsetMetadata{}
	for _, r := range p.left[:p.open] {
		copies = append(copies, &sarama.ProducerMessage{Topic: clientsuite.CopyTo, Partition: r.partition, Value: sarama.StringEncoder(r.value)})
		next[r.partition] = &sarama.PartitionOffsetMetadata{Partition: r.partition, Offset: r.offset + 1}
	}
	if err := p.SendMessages(copies); err != nil {
		return err
	}
	return p.AddOffsetsToTxn(map[string][]*sarama.PartitionOffsetMetadata{clientsuite.CopyFrom: slices.Collect(maps.Values(next))}, clientsuite.CopyGroup)
}

func (p *saramaCopier) commit() error {
	err := p.CommitTxn()
	if err == nil {
		p.left = p.left[p.open:]
	}
	return err
}

// Open is clientsuite.Copier's.
func (p *saramaCopier) Open(n int) error { return p.done(p.begin(n)) }

// End is clientsuite.Copier's.
func (p *saramaCopier) End() error { return p.done(p.commit()) }

// Copy is clientsuite.Copier's.
func (p *saramaCopier) Copy(n int, commit bool) error {
	err := p.begin(n)
	switch {
	case err != nil:
	case commit:
		err = p.commit()
	default:
		err = p.AbortTxn()
	}
	return p.done(err)
}
