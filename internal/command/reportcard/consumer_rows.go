package reportcard

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// In the rows of this file, the card writes the records itself. So the grade does not depend on the client's producer.

// newRecord returns a record with the next value.
func (r *run) newRecord() cluster.Record {
	return cluster.Record{Value: []byte(strconv.Itoa(r.nextValue()))}
}

// write writes records to a partition, each in a batch of its own.
func (r *run) write(partition int32, records int) step {
	return func() error {
		for range records {
			if _, err := r.Produce(topic, partition, r.newRecord()); err != nil {
				return err
			}
		}
		return nil
	}
}

// writeEverywhere writes records to each partition in turn.
func (r *run) writeEverywhere(records int) error {
	for i := range records {
		if err := r.write(int32(i%partitions), 1)(); err != nil {
			return err
		}
	}
	return nil
}

// transaction is a transactional producer of the card.
type transaction struct {
	run    *run
	writer *engine.TxnWriter
	open   []string // the values in the open transaction
}

func (r *run) newTransaction(id string) (*transaction, error) {
	writer, err := engine.NewTxnWriter(r.ctx, r.Cluster, id, topic)
	return &transaction{run: r, writer: writer}, err
}

func (t *transaction) add(partition int32, keyBytes int) error {
	record := t.run.newRecord()
	if keyBytes > 0 {
		record.Key = make([]byte, keyBytes)
	}
	t.open = append(t.open, string(record.Value))
	return t.writer.Write(partition, record)
}

// write adds a record for each partition.
func (t *transaction) write() error {
	for partition := range int32(partitions) {
		if err := t.add(partition, 0); err != nil {
			return err
		}
	}
	return nil
}

// writeMuch adds more than the 1 MiB that clients usually fetch from a partition at a time. If it is aborted, some response
// has nothing to hand out, and the consumer must still move on.
func (t *transaction) writeMuch() error {
	const records, keyBytes = 6, 400 << 10
	for range records {
		if err := t.add(0, keyBytes); err != nil {
			return err
		}
	}
	return nil
}

func (t *transaction) commit() error {
	t.open = nil
	return t.writer.Commit()
}

func (t *transaction) abort() error {
	t.run.aborted = append(t.run.aborted, t.open...)
	t.open = nil
	return t.writer.Abort()
}

// abortedTransactions keeps one transaction open for long. The last stable offset stays behind meanwhile, so the consumer gets
// all other transactions of that time in one response.
func abortedTransactions(r *run) error {
	long, errLong := r.newTransaction("minikafka-long")
	short, errShort := r.newTransaction("minikafka-short")
	if err := errors.Join(errLong, errShort); err != nil {
		return err
	}
	failover := func() error { return leaderCrash(r) }
	return inOrder(
		long.write,
		short.write, short.commit,
		short.write, short.abort,
		short.write, short.commit,
		short.write, failover, short.write, short.abort,
		long.write, long.commit,
		short.writeMuch, short.abort,
		short.write, short.commit,
	)
}

// lopsidedOrders has partition 0 on the brokers 0 and 1, where it can lose records. Broker 2 leads the other partitions.
func lopsidedOrders() cluster.Topic {
	t := orders()
	t.Replicas = map[int32][]int32{0: {0, 1}, 1: {2, 0}, 2: {2, 1}}
	t.Configs = map[string]string{"min.insync.replicas": "1", "unclean.leader.election.enable": "false"}
	return t
}

// spareCoordinator moves the group's coordinator to the broker that keeps running in logTruncation.
func spareCoordinator(r *run) error {
	return accident.Move(r.Cluster, accident.Target{Group: group}, 2)
}

// logTruncation lets the consumer fetch again only when the new log is longer than the old one was. So no offset is out of
// range, and only the leader epoch shows the truncation.
func logTruncation(r *run) error {
	const lost = 10
	leader, stale := r.Brokers()[0], r.Brokers()[1]
	alone := func() error { return r.WaitISR(topic, 0, leader.ID()) }
	if err := inOrder(stale.Shutdown, alone, r.write(0, lost), r.awaitReading); err != nil {
		return err
	}
	hold, err := r.Fault(faults.Fault{APIs: []string{"Fetch"}, Brokers: []int32{stale.ID()}, Count: faults.Always, DelayRequest: faults.UntilRemoved})
	if err != nil {
		return err
	}
	defer hold.Remove()
	elect := func() error {
		if _, err := r.Elect(topic, 0, true); err != nil {
			return fmt.Errorf("the unclean election: %w", err)
		}
		return nil
	}
	return inOrder(leader.Crash, r.leaderless(0), stale.Restart, elect, r.excuse, r.write(0, 2*lost), leader.Restart, r.WaitHealthy)
}

// leaderless waits until a partition has no leader.
func (r *run) leaderless(partition int32) step {
	return func() error {
		return r.Wait("the controller to notice the crash", func() bool {
			p, err := r.Partition(topic, partition)
			return err == nil && p.Leader < 0
		})
	}
}
