package replication_test

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/replication"
	"github.com/minikafka/minikafka/replication/fabric"
)

// deadline limits every wait of these tests.
const deadline = 10 * time.Second

// fetchMaxBytes is replica.fetch.max.bytes.
const fetchMaxBytes = 1 << 20

// cluster has replicas of one partition, and a controller that does what the test says.
type cluster struct {
	t       testing.TB
	fabric  *fabric.Fabric
	holds   *replication.Holds
	witness *replication.Witness
	timing  replication.Timing
	id      log.PartitionID
	dir     string
	brokers map[int32]*node
	options []option

	mu     sync.Mutex
	state  replication.Assignment
	all    []int32
	epochs map[int32]int64 // broker epochs; fenced brokers have none
	next   int64
	// disk, if set, is called before each commit to a broker's file.
	disk func(broker int32) error
	// refuse, if set, may return an error for a proposed ISR change.
	refuse func(replication.ISRChange) error
}

// node is one broker.
type node struct {
	calls   atomic.Int64 // messages sent
	id      int32
	db      *log.DB
	port    *fabric.Port
	manager *replication.Manager
	epoch   atomic.Int64
	// late, if set, keeps the answers of broker 1 until it is closed.
	late atomic.Pointer[chan struct{}]
}

// An option changes the config of each broker.
type option func(*replication.ManagerConfig)

func newCluster(t testing.TB, brokers int, min int, options ...option) *cluster {
	c := &cluster{
		t: t, fabric: fabric.New(), holds: replication.NewHolds(), witness: replication.NewWitness(func(v string) { t.Error(v) }), dir: t.TempDir(),
		timing:  replication.Timing{LagTime: time.Hour, LagNeedsFault: true, RetryISR: time.Millisecond, CheckpointInterval: time.Hour},
		id:      log.PartitionID{Topic: log.TopicID{1}, Partition: 0},
		brokers: map[int32]*node{}, epochs: map[int32]int64{}, options: options,
	}
	for i := range int32(brokers) {
		c.state.Replicas = append(c.state.Replicas, i)
		c.all = append(c.all, i)
	}
	c.state.ID, c.state.Topic = c.id, "orders"
	c.state.ISR = slices.Clone(c.state.Replicas)
	c.state.Leader = 0
	c.state.Settings.MinInsyncReplicas = min
	for i := range int32(brokers) {
		c.start(i)
	}
	t.Cleanup(func() {
		for _, n := range c.brokers {
			n.end(n.db.Close)
		}
	})
	c.publish()
	return c
}

// start starts a broker with its file, unfenced.
func (c *cluster) start(id int32) {
	c.t.Helper()
	db, err := log.Open(filepath.Join(c.dir, fmt.Sprintf("broker-%d.db", id)), log.Options{BeforeCommit: func(int) error {
		c.mu.Lock()
		disk := c.disk
		c.mu.Unlock()
		if disk != nil {
			return disk(id)
		}
		return nil
	}})
	if err != nil {
		c.t.Fatal(err)
	}
	n := &node{id: id, db: db}
	c.mu.Lock()
	c.next++
	n.epoch.Store(c.next)
	c.epochs[id] = c.next
	c.mu.Unlock()
	config := replication.ManagerConfig{
		Broker: id, DB: db, Call: n, Fabric: c.fabric, ISR: c, Holds: c.holds, Witness: c.witness, Timing: c.timing,
		Logger: slog.New(slog.DiscardHandler), BrokerEpoch: n.epoch.Load, FetchMaxBytes: fetchMaxBytes, FirstStart: true,
	}
	for _, change := range c.options {
		change(&config)
	}
	n.manager = replication.NewManager(config)
	n.port, err = c.fabric.Join(fabric.Broker(id), func(ctx context.Context, from fabric.Node, msg any) (any, error) {
		answer, handled, err := n.manager.Handle(ctx, from, msg)
		if !handled {
			return nil, fmt.Errorf("message of unknown type %T", msg)
		}
		return answer, err
	})
	if err != nil {
		c.t.Fatal(err)
	}
	c.brokers[id] = n
}

// Call implements replication.Caller. Nothing is sent before the broker has a port.
func (n *node) Call(ctx context.Context, to fabric.Node, msg any) (any, error) {
	n.calls.Add(1)
	answer, err := n.port.Call(ctx, to, msg)
	if late := n.late.Load(); late != nil && to.ID == 1 {
		<-*late
	}
	return answer, err
}

func (n *node) end(closeFile func() error) {
	n.port.Leave()
	n.manager.Stop()
	_ = closeFile()
}

// crash stops a broker and fences it. The test has to elect another leader.
func (c *cluster) crash(id int32) { c.end(id, (*log.DB).Crash) }

// powerOff is crash that also loses what is not synced.
func (c *cluster) powerOff(id int32) { c.end(id, (*log.DB).PowerOff) }

func (c *cluster) end(id int32, how func(*log.DB) error) {
	n := c.brokers[id]
	delete(c.brokers, id)
	n.end(func() error { return how(n.db) })
	c.mu.Lock()
	delete(c.epochs, id)
	c.mu.Unlock()
}

// publish sends the partition's metadata to all brokers.
func (c *cluster) publish() {
	for _, n := range c.brokers {
		c.publishTo(n.id)
	}
}

func (c *cluster) publishTo(id int32) {
	c.mu.Lock()
	a := c.state
	a.ISR, a.Replicas = slices.Clone(a.ISR), slices.Clone(a.Replicas)
	c.mu.Unlock()
	c.brokers[id].manager.Apply([]replication.Assignment{a}, nil, c)
}

// elect begins an epoch with a leader (-1: none) and an ISR.
func (c *cluster) elect(leader int32, isr ...int32) {
	c.change(func(a *replication.Assignment) {
		a.Leader, a.ISR = leader, isr
		a.LeaderEpoch++
	})
	c.publish()
}

// electUnclean elects a leader that is not in sync.
func (c *cluster) electUnclean(leader int32) {
	c.change(func(a *replication.Assignment) { a.Unclean = true })
	c.elect(leader, leader)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.Unclean = false
}

// change changes the partition's metadata without publishing it.
func (c *cluster) change(f func(*replication.Assignment)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f(&c.state)
	c.state.PartitionEpoch++
}

// Member implements replication.Members.
func (c *cluster) Member(id int32) (int64, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.epochs[id]
	return e, ok
}

// Brokers implements replication.Members.
func (c *cluster) Brokers() []int32 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.all)
}

// AlterISR implements replication.ISRChanger.
func (c *cluster) AlterISR(_ context.Context, ch replication.ISRChange) (replication.ISRState, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.refuse != nil {
		if err := c.refuse(ch); err != nil {
			return replication.ISRState{}, err
		}
	}
	if ch.LeaderEpoch != c.state.LeaderEpoch || ch.PartitionEpoch != c.state.PartitionEpoch {
		return replication.ISRState{}, replication.ErrISRSuperseded
	}
	var isr []int32
	for _, m := range ch.ISR {
		if c.epochs[m.Broker] != m.Epoch && m.Epoch >= 0 {
			return replication.ISRState{}, replication.ErrISRRefused
		}
		isr = append(isr, m.Broker)
	}
	c.state.ISR = isr
	c.state.PartitionEpoch++
	return replication.ISRState{ISR: isr, ELR: c.state.ELR, LeaderEpoch: c.state.LeaderEpoch, PartitionEpoch: c.state.PartitionEpoch}, nil
}

// ReportOffline implements replication.ISRChanger.
func (c *cluster) ReportOffline(context.Context, log.PartitionID) error { return nil }

func (c *cluster) replica(id int32) *replication.Replica {
	c.t.Helper()
	r := c.brokers[id].manager.Replica(c.id)
	if r == nil {
		c.t.Fatalf("broker %d has no replica", id)
	}
	return r
}

// batch builds a batch with one record for each value.
func (c *cluster) batch(o log.BatchOptions, values ...string) log.Batch {
	c.t.Helper()
	var records []log.Record
	for i, v := range values {
		records = append(records, log.Record{Offset: int64(i), Timestamp: 1000, Value: []byte(v)})
	}
	return c.build(o, records...)
}

func (c *cluster) build(o log.BatchOptions, records ...log.Record) log.Batch {
	c.t.Helper()
	raw, err := log.BuildBatch(records, o)
	if err != nil {
		c.t.Fatal(err)
	}
	b, _, err := log.ParseBatch(raw)
	if err != nil {
		c.t.Fatal(err)
	}
	return b
}

// plain are the options of a producer without an id.
func plain() log.BatchOptions {
	return log.BatchOptions{ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1}
}

// produce appends records and waits for the acknowledgement.
func (c *cluster) produce(broker int32, acks int16, values ...string) (replication.Appended, error) {
	c.t.Helper()
	p, err := c.replica(broker).Append(c.batch(plain(), values...), acks)
	if err != nil {
		return replication.Appended{Base: -1}, err
	}
	return c.outcome(p, acks)
}

func (c *cluster) outcome(p *replication.Pending, acks int16) (replication.Appended, error) {
	c.t.Helper()
	done := p.Stored()
	if acks == -1 {
		done = p.Committed()
	}
	select {
	case <-done:
	case <-time.After(deadline):
		c.t.Fatalf("an append with acks %d did not finish in %v\n%s", acks, deadline, c)
	}
	return p.Result()
}

// must is produce that fails the test on an error.
func (c *cluster) must(broker int32, acks int16, values ...string) replication.Appended {
	c.t.Helper()
	a, err := c.produce(broker, acks, values...)
	if err != nil {
		c.t.Fatalf("produce %v to broker %d with acks %d: %v\n%s", values, broker, acks, err, c)
	}
	return a
}

// contents returns the records of a replica's log as "offset:epoch:value".
func (c *cluster) contents(id int32) string {
	c.t.Helper()
	l := c.replica(id).Log()
	data, err := l.Read(l.LogStartOffset(), l.LogEndOffset(), 1<<30, true)
	if err != nil {
		c.t.Fatal(err)
	}
	var out []string
	for len(data) > 0 {
		b, rest, err := log.ParseBatch(data)
		if err != nil {
			c.t.Fatal(err)
		}
		records, err := log.Records(b, 0)
		if err != nil {
			c.t.Fatal(err)
		}
		for _, r := range records {
			out = append(out, fmt.Sprintf("%d:%d:%s", r.Offset, b.LeaderEpoch, r.Value))
		}
		data = rest
	}
	return strings.Join(out, " ")
}

// wait waits until cond returns true.
func (c *cluster) wait(what string, cond func() bool) {
	c.t.Helper()
	until := time.Now().Add(deadline)
	for !cond() {
		if time.Now().After(until) {
			c.t.Fatalf("waited %v for %s\n%s", deadline, what, c)
		}
		time.Sleep(time.Millisecond)
	}
}

// waitSame waits until all live replicas have the same log from the highest log start on.
func (c *cluster) waitSame() {
	c.t.Helper()
	c.wait("the replicas to have the same log", func() bool {
		var from uint64
		for _, id := range c.ids() {
			index, _ := c.replica(id).Log().Previous()
			from = max(from, index+1)
		}
		var first string
		for i, id := range c.ids() {
			s := c.entriesFrom(id, from)
			if i == 0 {
				first = s
			} else if s != first {
				return false
			}
		}
		return true
	})
}

func (c *cluster) ids() []int32 {
	var ids []int32
	for id := range c.brokers {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// entriesFrom returns the entries of a replica's log as "index.term", and its end. Holes and
// falling terms fail the test.
func (c *cluster) entriesFrom(id int32, from uint64) string {
	c.t.Helper()
	l := c.replica(id).Log()
	var b strings.Builder
	_, term := l.Previous()
	for i := l.FirstIndex(); i > 0 && i <= l.LastIndex(); i++ {
		e, err := l.Entry(i)
		if err != nil {
			// The log may be truncated or reset meanwhile. Its file shows that a moment before its bounds do.
			c.wait(fmt.Sprintf("the hole at index %d of broker %d to close (%v)", i, id, err), func() bool {
				_, err := l.Entry(i)
				return err == nil || i >= l.LastIndex() || i < l.FirstIndex()
			})
			break
		}
		if e.Term < term {
			c.t.Fatalf("broker %d: term falls from %d to %d at index %d", id, term, e.Term, i)
		}
		term = e.Term
		if i >= from {
			fmt.Fprintf(&b, "%d.%d ", i, e.Term)
		}
	}
	return fmt.Sprint(b.String(), l.LogEndOffset())
}

func (c *cluster) String() string {
	var b strings.Builder
	c.mu.Lock()
	fmt.Fprintf(&b, "controller: %+v\n", c.state)
	c.mu.Unlock()
	for _, id := range c.ids() {
		if r := c.brokers[id].manager.Replica(c.id); r != nil {
			fmt.Fprintf(&b, "broker %d: %+v\n", id, r.State())
		}
	}
	return b.String()
}
