package mini_test

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
)

// A transaction can be looked at and waited for from its beginning to its end, also with
// another coordinator.
func TestTransactionState(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("out", 2), minikafka.Config("min.insync.replicas", "2"),
		minikafka.Config("replica.lag.time.max.ms", "600000")) // Held followers stay in the ISR.
	if s := c.Transaction("tx"); s.State != cluster.DeadTransaction || s.Coordinator != -1 {
		t.Errorf("before anything: %v", s)
	}
	if len(c.Unchecked().Topics()) != 1 {
		t.Errorf("a cluster without transactions has topics %v", c.Unchecked().Topics())
	}
	ctx := within(t, 30*time.Second)
	p := client(t, c, kgo.TransactionalID("tx"), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.TransactionTimeout(time.Minute))
	if err := p.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := p.ProduceSync(ctx, &kgo.Record{Topic: "out", Partition: 1, Value: []byte("x")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	id, epoch, err := p.ProducerID(ctx)
	if err != nil {
		t.Fatal(err)
	}
	s := c.Transaction("tx")
	if s.State != "Ongoing" || s.ProducerID != id || s.ProducerEpoch != epoch || s.Timeout != time.Minute || s.Started.IsZero() ||
		s.Coordinator != c.TransactionCoordinator("tx").ID() {
		t.Errorf("while it is open: %+v", s)
	}
	if pending := s.Pending(); len(pending) != 1 || pending[0] != (cluster.TransactionPartition{Topic: "out", Partition: 1}) {
		t.Errorf("pending: %+v", pending)
	}
	for _, want := range []string{"tx: Ongoing, producer", "\n  out/1: open since offset 0"} {
		if !strings.Contains(s.String(), want) {
			t.Errorf("it does not say %q:\n%v", want, s)
		}
	}
	if other := c.Transaction("other"); other.State != cluster.DeadTransaction || other.Coordinator < 0 {
		t.Errorf("an id that nobody has used: %v", other)
	}

	if open := c.Records("out"); len(open) != 0 {
		t.Errorf("records of the open transaction can be read: %v", open)
	}
	old := c.TransactionCoordinator("tx")
	old.Crash()
	c.Wait("another coordinator", func() bool { return c.Transaction("tx").State == "Ongoing" })
	old.Restart() // franz-go's oldest release asks it again, and once only
	// A marker that cannot be replicated leaves the transaction decided, and pending.
	release := c.HoldReplication("out", 1)
	if err := p.EndTransaction(ctx, kgo.TryCommit); err != nil {
		t.Fatal(err)
	}
	if s := c.Transaction("tx"); s.State != "PrepareCommit" || s.Coordinator == old.ID() {
		t.Errorf("with a marker to be written: %v", s)
	}
	release()
	c.Wait("the end", func() bool { return c.Transaction("tx").State == "CompleteCommit" })
	if all, err := c.Unchecked().Transactions(); err != nil || len(all) != 1 || all[0].ID != "tx" || len(all[0].Partitions) != 0 {
		t.Errorf("all transactions: %v", all)
	}
	for _, b := range c.Brokers() {
		b.Crash()
	}
	if s := c.Transaction("tx"); s.State != "" || !strings.Contains(s.String(), "tx: unknown") {
		t.Errorf("without brokers: %v", s)
	}
	c.Close()
	if _, err := c.Unchecked().Transactions(); !errors.Is(err, cluster.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}

// Records asks whether a transaction is about to get its marker. That must not describe each open one.
func TestRecordsBesideManyOpenTransactions(t *testing.T) { // It is not parallel, because it counts the allocations of the process.
	c := minikafka.Start(t, minikafka.Topic("orders", 1), minikafka.Config("transaction.state.log.num.partitions", "1"))
	open := 0
	allocations := func(transactions int) float64 {
		for ; open < transactions; open++ {
			p := client(t, c, kgo.TransactionalID(strconv.Itoa(open)), kgo.ProducerLinger(0))
			if err := errors.Join(p.BeginTransaction(), p.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr()); err != nil {
				t.Fatal(err)
			}
			p.Close()
		}
		var counts []float64
		for range 20 {
			counts = append(counts, testing.AllocsPerRun(1, func() { c.Records("orders") }))
		}
		return slices.Min(counts) // The broker's timers allocate too.
	}
	if few, many := allocations(2), allocations(20); many > 2*few {
		t.Errorf("Records allocates %v times beside 2 open transactions, and %v times beside 20", few, many)
	}
}
